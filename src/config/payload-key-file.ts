import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { parsePayloadKeys } from '../../packages/tools/shared/payload-keys.ts';
import { listSecrets } from '../../packages/tools/shared/rotated-secret.ts';
import { tryParseJson } from '../contract/json.ts';
import { replaceFile } from '../files/replace-file.ts';
import { BadConfiguration } from './configuration-errors.ts';

/** How `mandate start` encrypts its embedded Temporal. Every other command in the data folder follows it. */
const PayloadKeyFile = z.strictObject({
  /** In the format of MANDATE_PAYLOAD_KEYS. Missing if the server has only had keys from its environment. */
  keys: z.string().refine(areValidKeys).optional(),
  /** When encryption was last turned on. Missing while it's off. */
  encryptedSince: z.iso.datetime().optional(),
  /** Set from an upgrade until an operator has given the key to the user's own workers. */
  awaitsWorkers: z.boolean().optional(),
});
export type PayloadKeyFile = Readonly<z.infer<typeof PayloadKeyFile>>;

export const PAYLOAD_KEY_FILE = 'payload-keys.json';
/** As the first entry of MANDATE_PAYLOAD_KEYS, it turns encryption off. */
export const NO_ENCRYPTION = 'none';

export function readPayloadKeyFile(dataFolder: string): PayloadKeyFile | undefined {
  const file = path.join(dataFolder, PAYLOAD_KEY_FILE);
  if (!existsSync(file)) return undefined;
  const { data } = PayloadKeyFile.safeParse(tryParseJson(readText(file)));
  if (data !== undefined) return data;
  throw new BadConfiguration(`${file} is damaged. Copy it from a backup, because waiting runs need its keys.`);
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch {
    throw new BadConfiguration(`${file} can't be read. Run this command as the server's user.`);
  }
}

export function savePayloadKeyFile(dataFolder: string, content: PayloadKeyFile): void {
  replaceFile(path.join(dataFolder, PAYLOAD_KEY_FILE), `${JSON.stringify(content, undefined, 2)}\n`, { flush: true });
}

/**
 * Adds a backup's keys to those of a folder in which another server has started in the meantime. They come first,
 * because the user's workers have them.
 */
export function restorePayloadKeys(backupFolder: string, dataFolder: string): void {
  const [saved, own] = [readPayloadKeyFile(backupFolder), readPayloadKeyFile(dataFolder)];
  const [savedKeys, ownKeys] = [listEntries(saved?.keys), listEntries(own?.keys)];
  if (savedKeys.length === 0 || savedKeys.some((key) => ownKeys.includes(key))) return;
  savePayloadKeyFile(dataFolder, { ...saved, keys: [...savedKeys, ...ownKeys].join(',') });
}

export interface PayloadSettings {
  /** `id:hex,…`: the keys of Temporal's payloads. Undefined without any. */
  readonly payloadKeys: string | undefined;
  /** Set if plain payloads from workers are refused, except in workflows from before this time. */
  readonly encryptedSinceMs: number | undefined;
}

/** Combines MANDATE_PAYLOAD_KEYS with the folder's keys, which always decrypt. */
export function choosePayloadKeys(
  given: string | undefined,
  file: PayloadKeyFile | undefined,
  isEmbedded: boolean,
): PayloadSettings {
  const since = isEmbedded ? file?.encryptedSince : undefined;
  const byDefault = since === undefined && file?.keys !== undefined ? NO_ENCRYPTION : undefined;
  const entries = [...new Set([...listEntries(given ?? byDefault), ...listEntries(file?.keys)])];
  // The first start reads its settings before it has created a key.
  const isUnset = given === undefined ? entries.length === 0 : isEmbedded && entries.join() === NO_ENCRYPTION;
  const payloadKeys = isUnset ? undefined : entries.join(',');
  const encrypts = payloadKeys !== undefined && parsePayloadKeys(payloadKeys).current !== undefined;
  return { payloadKeys, encryptedSinceMs: encrypts && since !== undefined ? Date.parse(since) : undefined };
}

export function listEntries(keys: string | undefined): string[] {
  return keys === undefined ? [] : listSecrets(keys);
}

function areValidKeys(keys: string): boolean {
  try {
    return parsePayloadKeys(keys).current !== undefined;
  } catch {
    return false;
  }
}
