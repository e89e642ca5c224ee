// A client without the key needs a few fields of some payloads, such as a run's status. Such a payload is plain JSON with
// those fields, and its last field has the whole original, encrypted, as `id:base64`.
import { ENCRYPTED, KEY_ID, readKeyId } from './encrypted.ts';

export interface Payload {
  metadata?: Record<string, Uint8Array> | null;
  data?: Uint8Array | null;
}

export const EMBEDDED_FIELD = 'mandateEncrypted';
const FIELD_START = `"${EMBEDDED_FIELD}":"`;
const FIELD_VALUE = /^([\w.-]{1,64}):([A-Za-z0-9+/=]+)"}]?$/;

/** Returns the encrypted original inside such a payload. Returns any other payload as it is. */
export function findOriginal(payload: Payload): Payload {
  if (!payload.data?.length || readKeyId(payload) !== undefined) return payload;
  const json = Buffer.from(payload.data.buffer, payload.data.byteOffset, payload.data.length);
  const start = json.lastIndexOf(FIELD_START);
  if (start === -1) return payload;
  const [, keyId, data] = FIELD_VALUE.exec(json.toString('latin1', start + FIELD_START.length)) ?? [];
  if (keyId === undefined || data === undefined) return payload;
  const metadata = { encoding: Buffer.from(ENCRYPTED), [KEY_ID]: Buffer.from(keyId) };
  return { metadata, data: Buffer.from(data, 'base64') };
}
