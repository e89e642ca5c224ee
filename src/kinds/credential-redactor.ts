import { isDeepStrictEqual } from 'node:util';
import { listSecretSpellings, redactKnownSecrets } from '../values/secrets.ts';
import { toStoredValue } from './adjustments/stored-value.ts';
import type { ExecutionContext } from './kind.ts';

/** Removes the values of a kind's `credentials` from what its module returns. */
export interface CredentialRedactor {
  inText(text: string): string;
  /** Only removes tokens, passwords and keys. Agents and rules need the rest, such as a link below `DESK_URL`. */
  inData<Data>(data: Data): Data;
}

// Kinds also list settings such as a port or a region, and removing `eu` from every word would garble an error.
const MIN_SECRET_LENGTH = 8;
// A shorter key is probably an identifier, such as `PROJECT_KEY`.
const MIN_KEY_LENGTH = 16;
const SECRET_NAME = /(?:TOKEN|SECRET|PASS(?:WORD|WD|PHRASE)?|PWD|CREDENTIALS?)$/i;

export function createCredentialRedactor(names: readonly string[], { settings }: ExecutionContext): CredentialRedactor {
  const credentials = names
    .map((name) => ({ name, value: settings.kindCredentials?.[name]?.trim() ?? '' }))
    .filter(({ value }) => value.length >= MIN_SECRET_LENGTH);
  const all = listSecretSpellings(credentials.map(({ value }) => value));
  const secrets = listSecretSpellings(credentials.filter(isNamedAsSecret).map(({ value }) => value));
  return {
    inText: (text) => redactKnownSecrets(text, all),
    inData: (data) => redactData(data, secrets),
  };
}

function isNamedAsSecret({ name, value }: { readonly name: string; readonly value: string }): boolean {
  return SECRET_NAME.test(name) || (/KEY$/i.test(name) && value.length >= MIN_KEY_LENGTH);
}

function redactData<Data>(data: Data, secrets: readonly string[]): Data {
  if (secrets.length === 0) return data;
  const redacted = toStoredValue(data, secrets);
  return isDeepStrictEqual(redacted, toStoredValue(data)) ? data : (redacted as Data);
}
