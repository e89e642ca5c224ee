import { isRecord } from '../../values/own-value.ts';
import type { JsonObject } from '../../contract/json.ts';

/** The supported fields of `publishConfig` in a package.json. */
export interface PublishConfig {
  /** Who may see a scoped package. If null, the registry decides. */
  readonly access: 'public' | 'restricted' | null;
  readonly tag: string | undefined;
}

/**
 * Reads `publishConfig`. Throws an Error for fields that Mandate does not support, because npm would publish
 * differently.
 */
export function readPublishConfig({ publishConfig = {} }: JsonObject, requiredRegistryUrl: string): PublishConfig {
  if (!isRecord(publishConfig)) throw new Error('publishConfig in the package.json must be an object');
  const { access = null, tag, registry, ...others } = publishConfig;
  const createFieldError = (field: string, requirement: string): Error =>
    new Error(`${requirement}, given ${JSON.stringify(publishConfig[field])}`);
  const [unsupported] = Object.keys(others);
  if (unsupported !== undefined) {
    throw new Error(
      `publishConfig.${unsupported} in the package.json is not supported; only access, tag and registry are allowed`,
    );
  }
  if (access !== null && access !== 'public' && access !== 'restricted')
    throw createFieldError('access', 'publishConfig.access in the package.json must be public or restricted');
  if (tag !== undefined && (typeof tag !== 'string' || !isValidDistTag(tag)))
    throw createFieldError('tag', 'publishConfig.tag in the package.json must be a tag such as next, not a version');
  if (
    registry !== undefined &&
    (typeof registry !== 'string' || registry.replace(/\/+$/, '') !== requiredRegistryUrl)
  ) {
    throw createFieldError(
      'registry',
      `publishConfig.registry in the package.json must be ${requiredRegistryUrl}, the registry that the action names`,
    );
  }
  return { access, tag };
}

/** npm refuses tags that look like a range of versions, such as `x` or `v1.2`. */
function isValidDistTag(tag: string): boolean {
  return /^[A-Za-z][0-9A-Za-z._-]{0,99}$/.test(tag) && !/^(x|v\d.*)$/i.test(tag);
}
