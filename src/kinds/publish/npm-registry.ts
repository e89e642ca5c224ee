import { createHash } from 'node:crypto';
import { once } from 'node:events';
import path from 'node:path';
import { z } from 'zod';
import { JsonObject } from '../../contract/json.ts';
import { parseJsonWithUniqueNames } from '../../contract/strict-json.ts';
import { errorMessage } from '../../contract/text.ts';
import { abortAfter } from '../../lib/abort-after.ts';
import { requireCertainRefusal, sendEffect } from '../refusal.ts';
import type { ExecutionResult } from '../define-kind.ts';
import { createProviderApi, type ProviderApi } from '../../lib/http/api.ts';
import type { NpmAccess } from './npm-access.ts';
import {
  chooseDistTag,
  DRAFT_FIELD,
  computeIntegrity,
  createPublishDocument,
  createPublishReceipt,
} from './npm-document.ts';
import { readPublishConfig } from './publish-config.ts';
import type { LookupResult, Publication, PublicationQuery, Registry } from './registry.ts';

// The document contains the bytes as text, which must fit into memory.
const MAX_TARBALL_BYTES = 128 * 1024 * 1024;
const LOOK_MS = 15_000;
const MANIFEST = 'package/package.json';
const MAX_MANIFEST_BYTES = 1024 * 1024;

const Packument = z.object({
  versions: JsonObject.optional(),
  'dist-tags': z.object({ latest: z.string().optional() }).optional(),
});
type Packument = z.infer<typeof Packument>;

const Published = z.object({ [DRAFT_FIELD]: z.string().optional(), dist: z.object({ integrity: z.string() }) });

/** A registry with npm's protocol. Such a registry refuses to overwrite a version. */
export function createNpmRegistry(registry: NpmAccess, signal: AbortSignal): Registry {
  const label = `npm:${registry.name}`;
  const api = createProviderApi(registry);
  let found: Packument | undefined;

  return {
    explainRefusal: async (publication) =>
      validateScope(publication, registry) ??
      validateSize(publication, registry) ??
      (await validatePackageManifest(publication, registry.url)),

    async describeSettings({ bytes, name, version }) {
      const { tag } = readPublishConfig(await readManifestFromTarball(bytes), registry.url);
      const installs =
        tag &&
        `Version ${version} gets the tag ${tag}: everybody who installs ${name}${tag === 'latest' ? '' : `@${tag}`} gets this version.`;
      const staged =
        registry.isStaged &&
        'The version is staged: a maintainer of the package must also approve it with "npm stage approve STAGE-ID" before it becomes public.';
      return [staged, installs].filter(Boolean).join(' ') || undefined;
    },

    async findPublication(sought) {
      const { name, version, bytes, digest, draftId } = sought;
      found = await fetchPackageMetadata(name, label, api, signal);
      const { versions } = found;
      // npm cannot stage the first version of a package.
      if (registry.isStaged && versions === undefined && sought.hasBegun !== true) {
        return {
          taken: `${label} has no package ${name} yet, and npm cannot stage a first version for the approval of a maintainer. Publish the first version with: npm publish`,
        };
      }
      if (versions === undefined || !Object.hasOwn(versions, version)) {
        const staged = registry.isStaged ? await findStagedVersion(sought, registry.url, api, signal) : undefined;
        return staged ?? { absent: `${label} has no ${name} ${version}.` };
      }
      if (bytes === undefined)
        return {
          absent: `${label} has ${name} ${version}, but the artifact ${digest} is no longer in the artifact store for a comparison. Check in the registry whether the action published this version.`,
        };
      const { data } = Published.safeParse(versions[version]);
      const integrity = data?.dist.integrity;
      // Compares the marker and the bytes, because another publisher may have published identical bytes.
      if (data?.[DRAFT_FIELD] === draftId && integrity === computeIntegrity(bytes))
        return { ours: createPublishReceipt({ ...sought, bytes }, registry.url) };
      return {
        taken: `${label} already has ${name} ${version} (${integrity ?? 'no checksum'}). Publish another version.`,
      };
    },

    async publish(publication) {
      const { name, version } = publication;
      const what = `Publishing ${name} ${version} to ${label}`;
      const manifest = await readManifestFromTarball(publication.bytes);
      const settings = readPublishConfig(manifest, registry.url);
      const { 'dist-tags': tags } = found ?? (await fetchPackageMetadata(name, label, api, signal));
      const body = createPublishDocument(
        publication,
        manifest,
        registry.url,
        settings.tag ?? chooseDistTag(version, tags?.latest),
        settings.access,
      );
      const path = registry.isStaged ? `/-/stage/package${toPackageUrlPath(name)}` : toPackageUrlPath(name);
      const method = registry.isStaged ? 'POST' : 'PUT';
      const sent = await sendEffect(what, () => api.request(path, { method, body, signal }));
      if ('failed' in sent) return sent;
      const { status, said, data } = sent.answer;
      if (registry.isStaged && (status === 200 || status === 201)) {
        const { data: staged } = Staged.safeParse(data);
        const next = staged
          ? createStagedReceiptFields(staged.stageId)
          : { staged: true, next: `npm stage list ${name}` };
        return { happened: { ...createPublishReceipt(publication, registry.url), ...next } };
      }
      if (registry.isStaged && status === 409) {
        // The staged version may be from this request, if a proxy sent the request twice.
        const staged = await findStagedVersion({ ...publication, hasBegun: true }, registry.url, api, signal);
        if (staged !== undefined) return 'ours' in staged ? { happened: staged.ours } : { failed: staged.taken };
        throw new Error(
          `${what} may have happened: the registry reported a conflict (409, ${said}). If it happened, the version is waiting for a maintainer's approval. List such versions with "npm stage list ${name}".`,
        );
      }
      if (status === 200 || status === 201) return { happened: createPublishReceipt(publication, registry.url) };
      const refusal = { failed: `${what}: answered ${status}, ${said}` };
      // The version may exist by now. It may be from this request, if a proxy sent the request twice.
      if (status === 409) return toPublishResultAfterConflict(await this.findPublication(publication), refusal);
      if (status === 403) {
        // npmjs.com also answers 403 if the version exists.
        const lookup = await this.findPublication({ ...publication, hasBegun: true }).catch((error: unknown) => ({
          absent: errorMessage(error),
        }));
        return toPublishResultAfterConflict(lookup, requireCertainRefusal(what, sent.answer));
      }
      // npm answers 402 if the account's plan does not include the package.
      if (status === 402) return refusal;
      return requireCertainRefusal(what, sent.answer);
    },
  };
}

const Staged = z.object({ stageId: z.string().max(200) });
const StagedVersion = z.object({
  id: z.string().max(200),
  packageName: z.string(),
  version: z.string(),
  shasum: z.string().nullish(),
});
const StagedVersions = z.object({ items: z.array(StagedVersion) });

/**
 * Finds a version that waits for approval by its maintainers. Returns undefined if there is none, or if the token may
 * not list them.
 */
async function findStagedVersion(
  sought: PublicationQuery,
  registryUrl: string,
  api: ProviderApi,
  signal: AbortSignal,
): Promise<Exclude<LookupResult, { readonly absent: string }> | undefined> {
  const { name, version, bytes, hasBegun = false } = sought;
  const within = AbortSignal.any([signal, abortAfter(LOOK_MS)]);
  const path = `/-/stage?package=${encodeURIComponent(name)}&page=0&perPage=100`;
  const answer = await api.request(path, { signal: within }).catch(() => undefined);
  const { data } = StagedVersions.safeParse(answer?.data);
  const found = data?.items.find((item) => item.packageName === name && item.version === version);
  if (found === undefined) return undefined;
  const isSame = bytes !== undefined && found.shasum === createHash('sha1').update(bytes).digest('hex');
  if (hasBegun && isSame)
    return {
      ours: { ...createPublishReceipt({ ...sought, bytes }, registryUrl), ...createStagedReceiptFields(found.id) },
    };
  return {
    taken: `${name} ${version} is already staged. Approve it with "npm stage approve ${found.id}", or reject it with "npm stage reject ${found.id}".`,
  };
}

function createStagedReceiptFields(stageId: string): JsonObject {
  return { staged: true, stageId, next: `npm stage approve ${stageId}` };
}

function toPublishResultAfterConflict(lookup: LookupResult, refusal: ExecutionResult): ExecutionResult {
  if ('ours' in lookup) return { happened: lookup.ours };
  return 'taken' in lookup ? { failed: lookup.taken } : refusal;
}

/** Returns the current data of a package in the registry, or an empty object if the package does not exist. */
async function fetchPackageMetadata(
  name: string,
  label: string,
  api: ProviderApi,
  signal: AbortSignal,
): Promise<Packument> {
  const createRegistryError = (why: string, cause?: unknown): Error =>
    new Error(`Cannot look up ${name} in ${label}: ${why}. Check the registry and its token.`, { cause });
  // The parameter `write` bypasses caches.
  const within = AbortSignal.any([signal, abortAfter(LOOK_MS)]);
  const { status, data, said } = await api
    .request(`${toPackageUrlPath(name)}?write=true`, { signal: within })
    .catch((error) => {
      throw createRegistryError(errorMessage(error), error);
    });
  if (status === 404) return {};
  const has = Packument.safeParse(data);
  if (status === 200 && has.success) return has.data;
  throw createRegistryError(`it answered ${status}${status === 200 ? ' and no package' : `, ${said}`}`);
}

function toPackageUrlPath(name: string): string {
  return `/${name.replace('/', '%2f')}`;
}

function validateScope({ name }: Publication, { name: registry, scopes }: NpmAccess): string | undefined {
  if (scopes.length === 0 || scopes.some((scope) => name.startsWith(`${scope}/`))) return undefined;
  return `The executor may not publish ${name} to npm:${registry}, only packages of ${scopes.join(', ')}. To allow it, change MANDATE_NPM_REGISTRIES.`;
}

function validateSize({ name, bytes }: Publication, { name: registry }: NpmAccess): string | undefined {
  if (bytes.length <= MAX_TARBALL_BYTES) return undefined;
  return `The package ${name} has ${bytes.length} bytes; at most ${MAX_TARBALL_BYTES} can be published to npm:${registry}. Remove large files from the package.`;
}

async function validatePackageManifest(
  { name, version, bytes, file }: Publication,
  registryUrl: string,
): Promise<string | undefined> {
  try {
    const manifest = await readManifestFromTarball(bytes);
    if (manifest['private'] === true)
      return `The package.json in ${file} has "private": true. Remove this entry to publish the package.`;
    if (manifest['name'] === name && manifest['version'] === version)
      return validatePublishConfigFields(manifest, registryUrl, file);
    return `The package.json in ${file} is for ${JSON.stringify(manifest['name'])} ${JSON.stringify(manifest['version'])}, not ${name} ${version}. Correct the package.json, or the target of the action.`;
  } catch (error) {
    return `${file} is not an npm package: ${errorMessage(error)}. Create it with: npm pack`;
  }
}

function validatePublishConfigFields(manifest: JsonObject, registryUrl: string, file: string): string | undefined {
  try {
    readPublishConfig(manifest, registryUrl);
    return undefined;
  } catch (error) {
    return `${file} has invalid settings: ${errorMessage(error)}. Correct its package.json.`;
  }
}

/**
 * Returns the package.json of an npm tarball. npm drops the first folder of each path and uses the last of two equal
 * files, so only a single package.json is certain to be installed. Throws if the tarball is invalid.
 */
async function readManifestFromTarball(bytes: Uint8Array): Promise<JsonObject> {
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) throw new Error('the file is not compressed with gzip');
  const found: Promise<Buffer>[] = [];
  const faults: string[] = [];
  // Loaded on demand, because it would slow down the start of every worker.
  const { list } = await import('tar');
  const reader = list({
    strict: true,
    onReadEntry(entry) {
      const name = path.posix.normalize(entry.path);
      if (!name.startsWith('package/'))
        faults.push(`the archive has ${JSON.stringify(entry.path)} outside of package/`);
      if (name !== MANIFEST) return;
      if (entry.size > MAX_MANIFEST_BYTES) faults.push(`the package.json has more than ${MAX_MANIFEST_BYTES} bytes`);
      else found.push(entry.concat());
    },
  });
  const ended = once(reader, 'end');
  reader.end(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  await ended;
  if (found.length > 1) faults.push(`the archive has more than one ${MANIFEST}`);
  if (faults[0] !== undefined) throw new Error(faults[0]);
  const text = await found[0];
  if (text === undefined) throw new Error(`the archive has no ${MANIFEST}`);
  const { data, error } = JsonObject.safeParse(parseJsonWithUniqueNames(text.toString()));
  if (error !== undefined) throw new Error(`the package.json is invalid: ${error.issues[0]?.message}`);
  return data;
}
