import { SettingError } from './errors.ts';
import type { GovernOptions } from './options.ts';

export interface Access {
  readonly url: string;
  readonly agentKey: string;
}

const KEY_FILE = 'MANDATE_AGENT_KEY_FILE';
const PATH_OF_KEY = 'the path of a file that contains only the key, saved as UTF-8';
const FAKE_KEY = /^fake-[\da-f-]{36}$/;

/** Returns Mandate's address and the agent key, from the options or the environment. */
export function readAccess(given: GovernOptions): Access {
  const options = bypassesFake(given) ? {} : given;
  return { url: readUrl(options), agentKey: readKey(options) };
}

/** While a test's fake has set the variables, the options can choose another fake, but not the real server. */
function bypassesFake({ agentKey = '' }: GovernOptions): boolean {
  return FAKE_KEY.test(readVariable('MANDATE_AGENT_KEY')) && !FAKE_KEY.test(agentKey);
}

function readUrl(options: GovernOptions): string {
  const url = (options.url ?? readVariable('MANDATE_URL')).trim().replace(/\/+$/, '');
  if (url === '') throw new SettingError("MANDATE_URL isn't set.");
  if (!/^https?:/i.test(url) || !URL.canParse(url)) throw new SettingError('MANDATE_URL is not an HTTP address.');
  return url;
}

function readKey(options: GovernOptions): string {
  const key = (options.agentKey ?? readVariable('MANDATE_AGENT_KEY')).trim();
  if (isKey(key)) return key;
  if (key !== '') throw new SettingError('MANDATE_AGENT_KEY is not a key.');
  // An empty option must not fall back to the key of another agent.
  const file = options.agentKey === undefined ? readVariable(KEY_FILE) : '';
  if (file === '') throw new SettingError("MANDATE_AGENT_KEY isn't set.");

  const stored = readKeyFile(file).trim();
  if (!isKey(stored)) throw new SettingError(`${KEY_FILE} names a file that doesn't contain a key.`, PATH_OF_KEY);
  return stored;
}

/** Reads the file each time, so that a rotated key needs no restart. */
function readKeyFile(file: string): string {
  // An import would break bundles for runtimes without files.
  const fs = (process as Partial<NodeJS.Process>).getBuiltinModule?.('node:fs');
  if (fs === undefined) throw new SettingError(`MANDATE_AGENT_KEY isn't set, and this runtime can't read ${KEY_FILE}.`);
  let bytes: Uint8Array;
  try {
    bytes = fs.readFileSync(file);
  } catch (error) {
    // The error's message quotes the path, which may be a key in the wrong variable.
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    throw new SettingError(`${KEY_FILE} names a file that can't be read (${code}).`, PATH_OF_KEY);
  }
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new SettingError(`${KEY_FILE} names a file that isn't UTF-8 text.`, PATH_OF_KEY);
  }
}

function readVariable(name: string): string {
  return typeof process === 'undefined' ? '' : (process.env[name] ?? '');
}

function isKey(text: string): boolean {
  return /^[!-~]+$/.test(text);
}
