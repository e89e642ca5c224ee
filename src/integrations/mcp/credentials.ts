import type { Launch, McpServer } from '../../contract/mcp.ts';

const CREDENTIAL_NAME =
  /token|secret|pass|pwd|key|auth|credential|cookie|login|signature|dsn|(?:^|[_-])(?:pat|pin|sig)$/i;
// These only contain a word of a credential.
const OTHER_WORDS =
  /author(?!i[sz])|bypass|compass|passenger|pass_?through|key(?:board|word|space|cloak)|(?:mon|hot|tur)key|tokeni[sz]er|secretar/gi;
// In `SECRET_NAME` or `X-Auth-Email`, the last word says that the value is no secret.
const DESCRIBING_NAME =
  /[_-](?:(?:user)?name|email|mode|type|method|provider|region|host|domain|realm|scopes?|version|algorithm)$/i;
const SETTING_NAME =
  /(?:region|zone|host|port|project|model|mode|level|env|user|name|email|id|org|repo|branch|version|type|accept|agent|options|toolsets?|dir|path|file)$/i;
// Paths, addresses and switches appear in results for good reasons.
const PLAIN_VALUE = /^[a-z][\w+.-]*:\/\/|^(?:true|false|none|null|auto|oauth|basic|bearer)$/i;
const PATH_VALUE = /^(?:[/~]|\.\.?\/|[a-z]:[\\/])/i;
// A secret in Base64 can start with a slash too.
const PATH_NAME = /(?:file|path|dir|directory|directories|folder|root|home|config|workspace|cwd|cache|sock|socket)s?$/i;
const WORD = /^[a-z_]+$/;
// Unlike a name such as `staging-eu-west-1`, a key has a long run of letters and digits.
const RANDOM_VALUE = /^(?=\S*\d)\S*[a-z\d]{16}\S*$/i;
const SHORT_SECRET = 4;

/** Shorter secrets are also ordinary parts of results. */
export const LONG_SECRET = 12;
/** A run's results are stored, so it also hides shorter ones. */
export const RUN_SECRET = 8;

type Named = readonly [name: string, value: string];

/** Replaces credentials in the texts of a JSON value. Returns the value itself if it has none. */
export interface Redact {
  <Value>(value: Value): Value;
  /** Returns a placeholder of this function that a text contains. */
  readonly findPlaceholder: (text: string) => string | undefined;
}

/**
 * Returns a function that replaces the credentials of a server, wherever they are in its settings. Those that aren't
 * `declared` are recognized by their name or shape.
 */
export function createRedactor(
  launch: Launch,
  baseEnv: McpServer['baseEnv'] = {},
  shortest = SHORT_SECRET,
  declared: Readonly<Record<string, string>> = {},
): Redact {
  const placeholders = new Map<string, string>();
  const guessed = [...listValues(launch), ...listProxyParts(baseEnv)].filter((named) => isCredential(...named));
  for (const [name, value] of [...guessed, ...Object.entries(declared)]) {
    if (value.length < shortest) continue;
    // Servers also print them inside JSON and inside addresses.
    const forms = [value, JSON.stringify(value).slice(1, -1), encodeURIComponent(value.toWellFormed())];
    for (const form of forms) placeholders.set(form, `[redacted ${name}]`);
  }
  const longestFirst = [...placeholders.keys()].sort((a, b) => b.length - a.length);
  const pattern = new RegExp(longestFirst.map((form) => form.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')).join('|'), 'g');
  const redact = (value: unknown): unknown => {
    if (placeholders.size === 0) return value;
    if (typeof value === 'string') return value.replaceAll(pattern, (found) => placeholders.get(found) ?? '');
    if (typeof value !== 'object' || value === null) return value;
    const before = Object.entries(value);
    // A secret can be a field's name too, as in a usage report by key.
    const after = before.map(
      ([name, each]: [string, unknown]) =>
        [redact(name) as string, isOpaque(value, name) ? each : redact(each)] as const,
    );
    if (after.every(([name, each], index) => name === before[index]?.[0] && each === before[index][1])) return value;
    return Array.isArray(value) ? after.map(([, each]) => each) : Object.fromEntries(after);
  };
  const findPlaceholder = (text: string): string | undefined =>
    [...placeholders.values()].find((each) => text.includes(each));
  return Object.assign(redact, { findPlaceholder }) as Redact;
}

/** Returns whether a field has bytes in Base64, or a value that the client only sends back. */
function isOpaque(parent: object, name: string): boolean {
  if (name === 'data') return 'mimeType' in parent;
  return name === 'blob' ? 'uri' in parent : name === 'requestState' || name === 'nextCursor';
}

function isCredential(name: string, value: string): boolean {
  if (/^(?:password|webhook)$/.test(name)) return true;
  // A user such as `postgres` is also an ordinary word of results.
  if (name === 'url user') return !WORD.test(value);
  if (PLAIN_VALUE.test(value) || (PATH_VALUE.test(value) && PATH_NAME.test(name))) return false;
  if (!CREDENTIAL_NAME.test(name.replaceAll(OTHER_WORDS, '')))
    return !SETTING_NAME.test(name) && RANDOM_VALUE.test(value);
  return !DESCRIBING_NAME.test(name) || RANDOM_VALUE.test(value);
}

function listValues(launch: Launch): Named[] {
  const named = Object.entries('url' in launch ? launch.headers : launch.env);
  const words = 'url' in launch ? [launch.url] : launch.args;
  const options = words.flatMap((word, index): Named[] => {
    const [, name = '', value = words[index + 1] ?? ''] = /^(?:--?)?([\w-]+)(?:=|: ?)(.+)$|^$/s.exec(word) ?? [];
    const option = name || (word.startsWith('-') ? word.replace(/^-+/, '') : '');
    return CREDENTIAL_NAME.test(option) && !value.startsWith('-') ? [[option, value]] : [];
  });
  const withoutScheme = [...named, ...options].map(([name, value]): Named => [
    name,
    value.replace(/^(?:bearer|basic|token) /i, ''),
  ]);
  const webhooks = named.filter(([name]) => /webhook/i.test(name)).map(([, value]): Named => ['webhook', value]);
  return [...withoutScheme, ...webhooks, ...[...words, ...named.map(([, value]) => value)].flatMap(listUrlParts)];
}

/** The other variables of a client are no settings of its server. A proxy may be written without a scheme. */
function listProxyParts(env: McpServer['baseEnv']): Named[] {
  return Object.entries(env).flatMap(([name, value]) =>
    /_proxy$|^npm_config_registry$/i.test(name) ? listUrlParts(value.includes('://') ? value : `http://${value}`) : [],
  );
}

function listUrlParts(text: string): Named[] {
  const address = /[a-z][\w+.-]*:\/\/.*/i.exec(text)?.[0] ?? '';
  if (!URL.canParse(address)) return [];
  const { username, password, searchParams } = new URL(address);
  const decode = (part: string): string => new URLSearchParams(`p=${part.replaceAll('+', '%2B')}`).get('p') ?? '';
  return [
    ['url user', username],
    ['url user', decode(username)],
    ['password', password],
    ['password', decode(password)],
    ...[...searchParams].filter(([name]) => CREDENTIAL_NAME.test(name)),
  ];
}
