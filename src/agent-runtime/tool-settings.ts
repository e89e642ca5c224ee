import type { Env } from '../files/client-places.ts';
import { isFile } from '../files/is-file.ts';

/** A setting of a package manager, compiler or other tool, from a variable or a file. */
export type ToolSetting = readonly [name: string, value: string];

// Other variables stay out, because only its owner knows whether `SHOP_DB=plum` is a name or a password.
const OF_TOOLS = [
  /^(?:p?npm_config|yarn|bun_config|corepack|pip|uv|poetry|pdm|pytest|cargo|maven|gradle|bundle|dotnet|nuget|composer|cmake|cgo|lc)_/i,
  /^(?:PYTHON\w+|RUST\w+|GO[A-Z\d]+|[A-Z]+FLAGS|CC|CXX|JAVA_OPTS|NODE_(?:ENV|OPTIONS))$/,
  // These turn git's hooks off.
  /^(?:HUSKY|SKIP|PRE_COMMIT_\w+|LEFTHOOK\w*)$/,
];
// With `npx mandate`, npm describes its own command in these.
const OF_NPX = /^npm_config_(?:call|package|yes|workspaces?|user_agent|npm_version|loglevel)$/;
const SECRET =
  /pass|pwd?\b|secret|token|auth|key|cred|user_?name|login|otp|cookie|session|header|basic|e-?mail|^BUNDLE_(?!BUILD__|MIRROR__).+__/i;
// The sandbox has its own proxy. Go uses the word for its registry.
const PROXY = /(?<!go|gono)proxy/i;
const REGISTRY =
  /^(?:(?:p?npm_config_|corepack_npm_|yarn_)?registry|(?:yarn_)?npm_?registry_?server|(?:pip_|uv_)?(?:extra.)?index.url|uv_(?:default_)?index|goproxy)$/i;
const URLS = /[a-z][a-z\d+]*:\/\/[^\s"',|<>]+/gi;
// Words, numbers and options such as `Xmx4g` or `MaxHeapSize`. A token changes between cases and digits more often.
const WORD = /^(?:[A-Za-z][a-z]{0,15}(?:[A-Z][a-z]{2,15})*|[A-Z]{1,12})?(?:\d{1,10}[A-Za-z]{0,2})?$/;
const SHORTEST_TOKEN = 12;

/** Returns the settings of tools among some variables, without their secrets. */
export function selectSettings(env: Env): Record<string, string> {
  const entries = listToolVariables(env).flatMap((name) => {
    const value = removeSecrets([name, env[name] ?? '']);
    return value === undefined ? [] : [[name, value]];
  });
  return Object.fromEntries(entries) as Record<string, string>;
}

export function listToolVariables(env: Env): string[] {
  return Object.keys(env).filter(
    (name) => env[name] !== undefined && OF_TOOLS.some((pattern) => pattern.test(name)) && !OF_NPX.test(name),
  );
}

/** Returns the value of a setting for the sandbox, or undefined if it may be a secret or would not work there. */
export function removeSecrets([name, value]: ToolSetting): string | undefined {
  if (value === '' && !PROXY.test(name)) return value;
  if (mayBeSecret(name) || PROXY.test(name)) return undefined;
  const rest = value.replaceAll(URLS, '');
  // Java's own switches are no words, and an @ is left of a login that has a comma.
  if (mayBeSecret(rest) || PROXY.test(rest) || /[$@]/.test(rest) || !isWords(rest.replaceAll(/-XX:[+-]?\w+/g, '')))
    return undefined;
  const paths = rest.split(/[\s"',]+/).filter((word) => /^~?\//.test(word));
  // The user's folders are read-only in the sandbox, and another file of settings may have tokens.
  if (paths.length > 0 && (!isFile(value.replaceAll(/["']/g, '')) || /(?:config|config.file|env)$/i.test(name)))
    return undefined;
  return value.replaceAll(URLS, removeLogin);
}

export function mayBeSecret(name: string): boolean {
  return SECRET.test(name);
}

/** Returns the addresses of the default registries that some settings name. */
export function listRegistryUrls(settings: readonly ToolSetting[]): string[] {
  return settings
    .filter(([name]) => REGISTRY.test(name))
    .flatMap(([, value]) => value.match(/https?:\/\/[^\s"',|]+/g) ?? []);
}

/** The address stays, so that a tool does not fall back to the public registry. Some registries have a token in the path. */
function removeLogin(url: string): string {
  const [, scheme = '', host = '', path = ''] = /^(.+?:\/\/)(?:.*@)?([^/?#]*)([^?#]*)/.exec(url) ?? [];
  const parts = path.split('/').map((part) => (part.length < SHORTEST_TOKEN || isWords(part) ? part : 'removed'));
  return scheme + host + parts.join('/');
}

function isWords(text: string): boolean {
  return text.split(/[^A-Za-z\d]+/).every((word) => word.length <= 24 && WORD.test(word));
}
