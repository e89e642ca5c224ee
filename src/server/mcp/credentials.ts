import type { Launch, McpServer } from '../../contract/mcp.ts';

const CREDENTIAL_NAME =
  /token|secret|pass|pwd|key|auth|credential|cookie|login|signature|dsn|(?:^|[_-])(?:pat|pin|sig)$/i;
const SETTING_NAME =
  /(?:region|zone|host|port|project|model|mode|level|env|user|name|email|id|org|repo|branch|version|type|accept|agent|options|toolsets?|dir|path|file)$/i;
// Paths, addresses and switches appear in results for good reasons.
const PLAIN_VALUE = /^[a-z][\w+.-]*:\/\/|^(?:true|false|none|null|auto|oauth|basic|bearer)$/i;
const PATH_VALUE = /^(?:[/~]|\.\.?\/|[a-z]:[\\/])/i;
// A secret in Base64 can start with a slash too.
const PATH_NAME = /(?:file|path|dir|directory|directories|folder|root|home|config|workspace|cwd|cache|sock|socket)s?$/i;
const WORD = /^[a-z]{1,15}$/;
const SHORTEST = { named: 4, other: 8 };

type Named = readonly [name: string, value: string];

/** Replaces credentials in each text of a JSON value. */
export type Redact = <Value>(value: Value) => Value;

/** Returns a function that replaces the credentials of a server, wherever they are in its settings. */
export function createRedactor(launch: Launch, baseEnv: McpServer['baseEnv'] = {}): Redact {
  const names = new Map<string, string>();
  for (const [name, value] of [...listValues(launch), ...listProxyParts(baseEnv)].filter(isCredential)) {
    // Servers also print them inside JSON and inside addresses.
    const forms = [value, JSON.stringify(value).slice(1, -1), encodeURIComponent(value.toWellFormed())];
    for (const form of forms) names.set(form, name);
  }
  if (names.size === 0) return (value) => value;
  const longestFirst = [...names.keys()].sort((a, b) => b.length - a.length);
  const pattern = new RegExp(longestFirst.map((form) => form.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')).join('|'), 'g');
  const redact = (value: unknown): unknown => {
    if (typeof value === 'string') return value.replaceAll(pattern, (found) => `[redacted ${names.get(found)}]`);
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map(redact);
    return Object.fromEntries(Object.entries(value).map(([name, each]) => [redact(name), redact(each)]));
  };
  return redact as Redact;
}

function isCredential([name, value]: Named): boolean {
  if (/^(?:password|webhook)$/.test(name)) return value.length >= SHORTEST.named;
  // A user such as `postgres` is also an ordinary word of results.
  if (name === 'url user') return value.length >= SHORTEST.named && !WORD.test(value);
  if (PLAIN_VALUE.test(value) || (PATH_VALUE.test(value) && PATH_NAME.test(name))) return false;
  if (CREDENTIAL_NAME.test(name)) return value.length >= SHORTEST.named;
  return value.length >= SHORTEST.other && !SETTING_NAME.test(name) && !WORD.test(value);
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

/** A proxy may be written without a scheme. */
function listProxyParts(env: McpServer['baseEnv']): Named[] {
  return Object.entries(env).flatMap(([name, value]) =>
    listUrlParts(/_proxy$/i.test(name) && !value.includes('://') ? `http://${value}` : value),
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
