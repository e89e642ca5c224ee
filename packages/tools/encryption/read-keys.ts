import { readFileSync } from 'node:fs';

/** Returns the keys in the environment. Compose files pass unset variables as empty text. */
export function readPayloadKeys(): string | undefined {
  const { MANDATE_PAYLOAD_KEYS: keys, MANDATE_PAYLOAD_KEYS_FILE: file } = process.env;
  if (!file) return keys;
  if (keys) throw new Error('Both MANDATE_PAYLOAD_KEYS and MANDATE_PAYLOAD_KEYS_FILE are set. Remove one of them.');
  try {
    return readFileSync(file, 'utf8').trim();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // oxlint-disable-next-line preserve-caught-error -- Its message quotes the path, which may be a misplaced key.
    throw new Error(
      `MANDATE_PAYLOAD_KEYS_FILE names a file that can't be read (${code}). Check the path and its permissions.`,
    );
  }
}
