import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import type { DataConverter, Payload, PayloadCodec } from '@temporalio/common';
import proto from '@temporalio/proto';
import { CODE_FOLDER } from '../code-folder.ts';
import { parsePayloadKeys, type PayloadKey, type PayloadKeys } from '../config/payload-keys.ts';
import { ENCRYPTED, KEY_ID, MissingKey, readKeyId } from '../contract/encrypted.ts';

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const { Payload: Message } = proto.temporal.api.common.v1;

/**
 * Returns the option `dataConverter` of Temporal's clients and workers for an installation that encrypts payloads.
 * `keys` is the value of MANDATE_PAYLOAD_KEYS. Plain payloads stay readable.
 */
export function createDataConverter(keys: string): DataConverter {
  const parsed = parsePayloadKeys(keys);
  const failureConverterPath = fileURLToPath(new URL('workflows/shared/failure-converter.cjs', CODE_FOLDER));
  return { payloadCodecs: [createCodec(parsed)], ...(parsed.current !== undefined && { failureConverterPath }) };
}

export function createCodec(keys: PayloadKeys): PayloadCodec {
  const { current } = keys;
  return {
    encode: async (payloads) =>
      payloads.map((payload) => (current === undefined ? payload : encrypt(payload, current))),
    decode: async (payloads) => payloads.map((payload) => decrypt(payload, keys)),
  };
}

function encrypt(payload: Payload, { id, bytes }: PayloadKey): Payload {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, bytes, nonce);
  const data = Buffer.concat([
    nonce,
    cipher.update(Message.encode(payload).finish()),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
  return { metadata: { encoding: Buffer.from(ENCRYPTED), [KEY_ID]: Buffer.from(id) }, data };
}

/** Tries each key of the payload's id, so that operators can add a key that a client has used by mistake. */
function decrypt(payload: Payload, { all, lost }: PayloadKeys): Payload {
  const id = readKeyId(payload);
  if (id === undefined) return payload;
  const data = payload.data ?? new Uint8Array();
  const named = all.filter((key) => key.id === id);
  for (const { bytes } of named) {
    try {
      const decipher = createDecipheriv(CIPHER, bytes, data.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
      decipher.setAuthTag(data.subarray(-TAG_BYTES));
      return Message.decode(Buffer.concat([decipher.update(data.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]));
    } catch {
      // Another key of this id may fit.
    }
  }
  // Temporal's client decodes the memos of all workflows that it lists.
  if (lost.includes(id)) return { metadata: { encoding: Buffer.from('binary/null') } };
  throw new MissingKey(id, named.length > 0);
}
