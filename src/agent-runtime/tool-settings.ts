import type { Env } from '../files/client-places.ts';
import { isFile } from '../files/is-file.ts';

/** A setting of a package manager, compiler or other tool, from a variable or a file. */
export type ToolSetting = readonly [name: string, value: string];

// Other variables stay out, because only its owner knows whether `SHOP_DB=plum` is a name or a password.
const OF_TOOLS = [
  /^(?:p?npm_config|yarn|bun_config|corepack|pip|uv|poetry|pdm|pytest|cargo|bundle|cmake|cgo|lc)_/i,
  /^(?:PYTHON\w+|RUST\w+|GO[A-Z\d]+|[A-Z]+FLAGS|CC|CXX|NODE_(?:ENV|OPTIONS))$/,
  // People name their own passwords after these tools, as in MAVEN_REPO_PSW.
  /^(?:JAVA|MAVEN|GRADLE)_(?:OPTS|ARGS)$/,
  // These turn git's hooks off.
  /^(?:HUSKY|SKIP|PRE_COMMIT_\w+|LEFTHOOK\w*)$/,
];
// With `npx mandate`, npm describes its own command in these.
const OF_NPX = /^npm_config_(?:call|package|yes|workspaces?|user_agent|npm_version|loglevel)$/;
const SECRET =
  /pass|secret|token|auth|key|cred|user_?name|login|cookie|session|header|basic|e-?mail|(?<![a-z])(?:pw|pwd|psw|pin|pat|otp)(?![a-z])/i;
// Bundler names a login after its host, so all its other names count as secret.
const BUNDLER_LOGIN = /^BUNDLE_(?!(?:FROZEN|DEPLOYMENT|WITH|WITHOUT|ONLY|JOBS|RETRY|PATH|BUILD__.*)$)/;
// The sandbox has its own proxy. Go uses the word for its registry.
const PROXY = /(?<!go|gono)proxy/i;
const REGISTRY =
  /^(?:(?:p?npm_config_|corepack_npm_|yarn_)?registry|(?:yarn_)?npm_?registry_?server|(?:pip_|uv_)?(?:extra.)?index.url|uv_(?:default_)?index|goproxy)$/i;
const URLS = /[a-z][a-z\d+]*:\/\/[^\s"',|<>]+/gi;
// The login and the query are not captured. An address of another form, as in JDBC, may have a password anywhere.
const PLAIN_URL = /^([a-z\d+]+:\/\/)(?:.*@)?((?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?)(\/[\w./~%+-]*)?(?:[?#].*)?$/i;
// Words, numbers and options such as `Xmx4g` or `MaxHeapSize`. A token changes between cases and digits more often.
const WORD = /^(?:[A-Za-z][a-z]{0,19}(?:[A-Z][a-z]{2,15})*|[A-Z]{1,12})?(?:\d{1,10}[A-Za-z]{0,2})?$/;
const RANDOM_NAME = /^(?=.*\d)(?=.*[a-z])(?=.*[A-Z]).{16,}$|^[\da-f]{8}(?:-[\da-f]{4}){3}-/;
const SHORTEST_TOKEN = 12;

/** Returns the settings of tools among some variables, without their secrets. */
export function selectSettings(env: Env): Record<string, string> {
  const entries = listToolVariables(env).flatMap((name) => {
    const value = adaptSetting([name, env[name] ?? '']);
    return value === undefined ? [] : [[name, value]];
  });
  return Object.fromEntries(entries) as Record<string, string>;
}

export function listToolVariables(env: Env): string[] {
  return Object.keys(env).filter(
    (name) => env[name] !== undefined && OF_TOOLS.some((pattern) => pattern.test(name)) && !OF_NPX.test(name),
  );
}

/** Like `removeSecrets`, but also leaves out the user's folders, which are read-only, and other files of settings. */
export function adaptSetting([name, value]: ToolSetting): string | undefined {
  const hasPath = /(?:^|[\s"',:=])~?\//.test(value.replaceAll(URLS, ''));
  if (!hasPath) return removeSecrets([name, value]);
  const isUsable = isFile(value.replaceAll(/["']/g, '')) && !/(?:config|config.file|env)$/i.test(name);
  // The path of an existing file is no token, even if it has a hash, as a compiler of Nix does.
  return isUsable && !mayBeSecret(name) && !PROXY.test(name) ? value : undefined;
}

/** Returns the value of a setting without the logins in its addresses, or undefined if it may be a secret or a proxy. */
export function removeSecrets([name, value]: ToolSetting): string | undefined {
  if (PROXY.test(name)) return undefined;
  // A switch is no secret, but one such as `always-auth` would demand the token that is gone.
  if (/^(?:|[01]|true|false)$/.test(value) && !/auth/i.test(name)) return value;
  const rest = value.replaceAll(URLS, '');
  if (mayBeSecret(name) || mayBeSecret(rest) || PROXY.test(rest)) return undefined;
  // An @ is left of a login that has a comma, and Java's own switches are no words.
  if (/[$@]/.test(rest) || !splitWords(rest.replaceAll(/-XX:[+-]?\w+/g, '')).every(isWord)) return undefined;
  const urls = value.match(URLS) ?? [];
  return urls.every((url) => PLAIN_URL.test(url)) ? value.replaceAll(URLS, removeLogin) : undefined;
}

export function mayBeSecret(name: string): boolean {
  return SECRET.test(name) || BUNDLER_LOGIN.test(name);
}

/** Returns the addresses of the default registries that some settings name. */
export function listRegistryUrls(settings: readonly ToolSetting[]): string[] {
  return settings
    .filter(([name]) => REGISTRY.test(name))
    .flatMap(([, value]) => value.match(/https?:\/\/[^\s"',|]+/g) ?? []);
}

/** The address stays, so that a tool does not fall back to the public registry. Some registries have a token in the path. */
function removeLogin(url: string): string {
  const [, scheme = '', host = '', path = ''] = PLAIN_URL.exec(url) ?? [];
  const isToken = (part: string): boolean =>
    RANDOM_NAME.test(part) || splitWords(part).some((word) => word.length >= SHORTEST_TOKEN && !isWord(word));
  return scheme + host + path.replaceAll(/[^/]+/g, (part) => (isToken(part) ? 'removed' : part));
}

function splitWords(text: string): string[] {
  return text.split(/[^A-Za-z\d]+/);
}

function isWord(word: string): boolean {
  return word.length <= 24 && WORD.test(word);
}
