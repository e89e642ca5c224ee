const NAMES =
  'password|passwd|passphrase|secret|token|credentials?|(?:access|api|draft|encryption|private|secret|signing)[-_ ]?keys?';

// Only for variables: in data, `tests_pass` is a count.
const VARIABLES = `${NAMES}|_pass|_pwd`;

/**
 * Patterns of credentials. The first group of a pattern is kept, so that readers see which credential was redacted.
 * Each pattern runs in linear time, because the text is untrusted.
 */
export const SECRETS = {
  privateKey: /-----BEGIN [A-Z ]*PRIVATE KEY[^]*?(?:-----END [A-Z ]*-----|$)/g,
  // Programs print a key line by line, and each line is redacted separately. Hexadecimal digests are kept.
  lineOfPrivateKey: /^(?![0-9a-f]+$)(?:[A-Za-z0-9+/]{64}|[A-Za-z0-9+/]{70})$/gm,
  jwt: /(?<![\w-])eyJ[\w-]{8,}(?:\.[\w-]*){1,4}/g,
  ofMandate: /(?<![A-Za-z0-9])md[kt]_[\w-]{16,}/g,
  ofWebhooks: /(?<![A-Za-z0-9])whsec_[\w+/=-]{8,}/g,
  ofGitHub: /(?<![A-Za-z0-9])(?:gh[oprsu]_|github_pat_)\w{8,}/g,
  ofGitLab: /(?<![A-Za-z0-9])glpat-[\w-]{8,}/g,
  ofNpm: /(?<![A-Za-z0-9])npm_[A-Za-z0-9]{20,}/g,
  ofPyPI: /(?<![A-Za-z0-9])pypi-Ag[\w-]{8,}/g,
  ofHuggingFace: /(?<![A-Za-z0-9])hf_[A-Za-z0-9]{16,}/g,
  ofVault: /(?<![A-Za-z0-9])hv[brs]\.[\w-]{16,}/g,
  ofSlack: /(?<![A-Za-z0-9])(?:xox[a-z]|xapp)-[\w-]{8,}/g,
  ofStripe: /(?<![A-Za-z0-9])[rs]k_(?:live|test)_\w{8,}/g,
  ofModels: /(?<![\w-])sk-(?=[\w-]*\d)[\w-]{12,}/g,
  ofAmazon: /(?<![A-Za-z0-9])A[KS]IA[A-Z0-9]{16}/g,
  ofGoogle: /(?<![A-Za-z0-9])AIza[\w-]{30,}/g,
  hook: /((?:hooks\.(?:slack|zapier)\.com|discord(?:app)?\.com\/api\/webhooks|webhook\.office\.com|outlook\.office(?:365)?\.com\/webhook|logic\.azure\.com(?::443)?|maker\.ifttt\.com|api\.telegram\.org)\/)[^\s"'<>)]+/gi,
  passwordInUrl: /(\/\/[^\s/:@"']*:)[^\s/?#"']+(?=@)/g,
  keyInUrl: /([?&](?:key|auth|sig|signature)=)[^\s&#"']+/gi,
  cookie: /(\bcookie: ?)[^\s=;"']{1,99}=[^\r\n"']+/gi,
  authorization: /(\bauthorization["'\\]{0,2} ?[:=] ?["'\\]{0,2}(?:basic|bearer|digest|token|apikey) +)[^\s"'\\,]+/gi,
  bearer: /(\bbearer +)(?=[^\s\d]{0,99}\d)[\w.~+/=-]{8,}/gi,
  quoted: new RegExp(`((?:${VARIABLES})["'\\\\]{0,2} ?[:=] ?\\\\?(["']))(?:(?!\\2)[^\\\\\\r\\n])+`, 'gi'),
  assigned: new RegExp(`((?:${VARIABLES})=)[^\\s"'\`,;&|<>()[\\]{}$]+`, 'gi'),
  curlUser: /(\bcurl\b[^|;]{0,300}? (?:-u|--user)[ =]?["']?[^\s:"']{1,99}:)[^\s"']+/g,
  option: new RegExp(`(--(?:\\w{1,20}-)?(?:${NAMES}) +["']?)(?=[^\\s\\d]{0,99}\\d)[^\\s"',;()[\\]{}]{7,}`, 'gi'),
  // Prose also uses colons, so a secret needs a digit here.
  named: new RegExp(`((?:${NAMES}|authorization)["']? ?[:=] ?)(?=[^\\s\\d]{0,99}\\d)[^\\s"',;[\\]{}]{7,}`, 'gi'),
} as const;

const NAMED = new RegExp(`(?:${NAMES})$`, 'i');
// Mandate's random ids can look like credentials. The id of a personal token is kept although its field is named
// `token`.
const ID = /^[\w-]{24}$/;
const TOKEN_ID = /^[0-9a-f]{16}$/;
// A shortcut for words, digests and times, which are most of the input and match no pattern.
const PLAIN = /^(?:[A-Za-z]{0,15}|sha256:[0-9a-f]{64}|[\d-]{10}T[\d:.]{12}Z)$/;

export const REDACTED = '[removed]';

/** A text may quote a secret as part of a URL or of JSON. The longest come first, because one may contain another. */
export function listSecretSpellings(secrets: readonly string[]): string[] {
  return secrets
    .filter((secret) => secret !== '')
    .flatMap((secret) => [secret, encodeURIComponent(secret), JSON.stringify(secret).slice(1, -1)])
    .sort((a, b) => b.length - a.length);
}

/** Removes secrets whose values are known, in the given order. */
export function redactKnownSecrets(text: string, secrets: readonly string[]): string {
  return secrets.reduce((kept, secret) => kept.replaceAll(secret, REDACTED), text);
}

/** Returns whether a credential has been redacted anywhere in some data. */
export function isRedacted(data: unknown): boolean {
  return data !== undefined && JSON.stringify(data).includes(REDACTED);
}

/** Replaces credentials in a text by `[removed]`. */
export function redactSecrets(text: string): string {
  if (PLAIN.test(text)) return text;
  const replaceSecret = (_found: string, before: unknown): string =>
    `${typeof before === 'string' ? before : ''}${REDACTED}`;
  return Object.values(SECRETS).reduce((kept, pattern) => kept.replaceAll(pattern, replaceSecret), text);
}

/** Returns whether redaction removes a part of a shell command that may run another program. */
export function hidesCommands(command: string): boolean {
  const count = (text: string): number => text.match(/[;&|`\n]|[$<>]\(/g)?.length ?? 0;
  return count(redactSecrets(command)) < count(command);
}

/** Redacts all names and texts in some data, and every value under a name such as `password`. */
export function redactSecretsIn<T>(data: T): T {
  return redactValue(data, false) as T;
}

/** Returns whether `redactSecretsIn` removes anything but the values of secret names, such as `password`. */
export function redactsPartOfText(data: unknown): boolean {
  if (typeof data === 'object' && data !== null) {
    return Object.entries(data).some(
      ([name, value]) => redactSecrets(name) !== name || (!NAMED.test(name) && redactsPartOfText(value)),
    );
  }
  return typeof data === 'string' && redactSecretsIn(data) !== data;
}

function redactValue(data: unknown, isUnderSecretName: boolean): unknown {
  if (Array.isArray(data)) return data.map((item) => redactValue(item, isUnderSecretName));
  if (typeof data === 'object' && data !== null) {
    // Ledger entries name a token together with its owner, or as a kind of proof.
    const namesToken = !isUnderSecretName && ('principal' in data || ('kind' in data && data.kind === 'token'));
    const members = Object.entries(data);
    return Object.fromEntries(
      members.map(([name, value]) => {
        const isTokenId = namesToken && name === 'token' && typeof value === 'string' && TOKEN_ID.test(value);
        return [redactSecrets(name), isTokenId ? value : redactValue(value, isUnderSecretName || NAMED.test(name))];
      }),
    );
  }
  if (typeof data !== 'string') return isUnderSecretName && typeof data === 'number' ? REDACTED : data;
  if (isUnderSecretName) return REDACTED;
  return ID.test(data) ? data : redactSecrets(data);
}
