import { z } from 'zod';
import { Name } from '../../contract/text.ts';
import { AccessToken, BaseUrl, Listed } from '../../lib/http/setting.ts';

/** Access to an npm registry. */
export interface NpmAccess {
  readonly name: string;
  /** Without a trailing slash. */
  readonly url: string;
  readonly token: string;
  /** The scopes whose packages may be published, with `@`. If the list is empty, all packages may be published. */
  readonly scopes: readonly string[];
  /** Whether versions are staged: a maintainer of the package approves each version with a second factor. */
  readonly isStaged?: boolean;
}

const Scope = z.string().regex(/^@[a-z0-9~-][a-z0-9._~-]*$/, 'must be a scope of npm packages, such as @acme');
const Entry = z.tuple([Name, BaseUrl, AccessToken], Scope);

// Cannot be confused with a scope, because scopes start with @.
const STAGED = 'staged';

/**
 * Parses entries of the form `NAME URL TOKEN [staged] [@scope ...]`, separated by commas or line breaks. Errors contain
 * no token.
 */
export function parseNpmRegistries(text: string): readonly NpmAccess[] {
  const entries = Listed.parse(text).map(parseEntry);
  const names = entries.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined)
    throw new Error(`MANDATE_NPM_REGISTRIES names the registry ${twice} twice; remove one of the two entries.`);
  return entries;
}

function parseEntry(entry: string, index: number): NpmAccess {
  const words = entry.split(/\s+/);
  const isStaged = words[3] === STAGED;
  const read = Entry.safeParse(words.filter((_word, at) => at !== 3 || !isStaged));
  if (!read.success) {
    const parts = ['name', 'URL', 'token'];
    const faults = read.error.issues.map(({ path, message }) => `${parts[Number(path[0])] ?? 'scope'}: ${message}`);
    throw new Error(
      `MANDATE_NPM_REGISTRIES: entry ${index + 1} must be NAME URL TOKEN [staged] [@scope ...]; ${faults.join('; ')}.`,
    );
  }
  const [name, url, token, ...scopes] = read.data;
  return { name, url, token, scopes, ...(isStaged && { isStaged }) };
}
