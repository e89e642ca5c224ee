import { redactSecrets } from '../values/secrets.ts';

/** A value that a user has passed to a task. `name` is its variable or file. */
export interface PassedSecret {
  readonly name: string;
  readonly value: string;
}

const SECRET_NAME = /pass|pwd|secret|token|credential|auth|key/i;
// Words and numbers such as `production` and `5432` occur everywhere.
const COMMON = /^(?:.{0,7}|[A-Za-z]{0,15})$/;
const RANDOM = /^(?=.*\d)(?=.*[A-Za-z])[\w+/=-]{20,}$/;
const SETTING = /^\s*(?:export\s+)?["']?([^\s="']+?)["']?\s*(?:=|:\s)\s*(.*)$/;
// Credentials outside settings: in XML, JSON without blanks, .netrc, .pgpass and .git-credentials.
const EMBEDDED = [
  /<(?:password|passphrase|token)>([^<]+)</gi,
  /"\w{0,40}(?:password|secret|token|auth|key)":"([^"]+)"/gi,
  /(?:^\s*|\blogin\s+\S+\s+)password\s+([^\s=:]\S*)/g,
  /^[^\s:]+:(?:\d+|\*):[^\s:]+:[^\s:]+:(.+)$/g,
  /^\w+:\/\/[^\s/:@]*:([^\s/]+)@/g,
];
const MIN_LENGTH = 6;

/** Returns the values to keep out of records and commits: those of variables, and the credentials in files. */
export function listPassedSecrets(
  variables: Readonly<Record<string, string>>,
  files: readonly (readonly [name: string, text: string])[],
): PassedSecret[] {
  const ofVariables = Object.entries(variables).flatMap(([name, value]) =>
    [...new Set([value, ...value.split(/\r?\n/).filter((line) => !line.startsWith('-----'))])]
      .filter((each) => SECRET_NAME.test(name) || !COMMON.test(each))
      .map((each) => ({ name, value: each })),
  );
  const ofFiles = files.flatMap(([name, text]) =>
    text.split(/\r?\n/).flatMap((line) => listCredentials(line).map((value) => ({ name, value }))),
  );
  return [...ofVariables, ...ofFiles]
    .flatMap(({ name, value }) =>
      [value, /:\/\/[^\s/:@]*:([^\s/]+)@/.exec(value)?.[1] ?? ''].map((each) => ({ name, value: each })),
    )
    .filter(({ value }) => value.trim().length >= MIN_LENGTH)
    .toSorted((one, other) => other.value.length - one.value.length);
}

function listCredentials(line: string): string[] {
  const [, key = '', rest = ''] = SETTING.exec(line) ?? [];
  const value = /^(["'])(.*?)\1/.exec(rest)?.[2] ?? rest.replace(/\s+#.*/, '').trim();
  const isSecret = SECRET_NAME.test(key) || RANDOM.test(value) || redactSecrets(value) !== value;
  return [
    ...(isSecret ? [value] : []),
    ...EMBEDDED.flatMap((pattern) => [...line.matchAll(pattern)].map(([, found = '']) => found)),
    ...(RANDOM.test(line) && !/=[^=]/.test(line) ? [line] : []),
  ];
}

/** Replaces passed secrets in all texts of some data, also where they are written as in JSON or a URL. */
export function maskSecrets<T>(data: T, secrets: readonly PassedSecret[] = []): T {
  if (secrets.length === 0) return data;
  if (typeof data === 'string') {
    const spellings = secrets.flatMap(({ value }) => [
      value,
      JSON.stringify(value).slice(1, -1),
      encodeURIComponent(value),
    ]);
    return [...new Set(spellings)].reduce<string>((text, each) => text.replaceAll(each, '[removed]'), data) as T;
  }
  if (Array.isArray(data)) return data.map((each: unknown) => maskSecrets(each, secrets)) as T;
  if (typeof data !== 'object' || data === null) return data;
  return Object.fromEntries(Object.entries(data).map(([name, each]) => [name, maskSecrets(each, secrets)])) as T;
}
