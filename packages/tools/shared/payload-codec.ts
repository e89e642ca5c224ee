import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { findOriginal, type Payload } from './embedded-payload.ts';
import { ENCRYPTED, KEY_ID, MissingKey, readKeyId } from './encrypted.ts';
import type { PayloadKey, PayloadKeys } from './payload-keys.ts';

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** The class `Payload` of `@temporalio/proto`. Users' workers have their own copy of that package. */
export interface PayloadMessage {
  encode(payload: Payload): { finish(): Uint8Array };
  decode(bytes: Uint8Array): Payload;
}

export interface Codec {
  encode(payloads: Payload[]): Promise<Payload[]>;
  decode(payloads: Payload[]): Promise<Payload[]>;
}

/** Returns a codec for Temporal. Its data is the nonce, the encrypted protobuf of the whole payload, and the tag. */
export function createAesCodec(keys: PayloadKeys, message: PayloadMessage): Codec {
  const { current } = keys;
  // Without any key, the readable fields are better than an error.
  const unwrap = keys.all.length === 0 ? (payload: Payload) => payload : findOriginal;
  return {
    encode: async (payloads) =>
      payloads.map((payload) => (current === undefined ? payload : encrypt(payload, current, message))),
    decode: async (payloads) => payloads.map((payload) => decrypt(unwrap(payload), keys, message)),
  };
}

function encrypt(payload: Payload, { id, bytes }: PayloadKey, message: PayloadMessage): Payload {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, bytes, nonce);
  const data = Buffer.concat([
    nonce,
    cipher.update(message.encode(payload).finish()),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
  return { metadata: { encoding: Buffer.from(ENCRYPTED), [KEY_ID]: Buffer.from(id) }, data };
}

/** Tries each key of the payload's id, so that operators can add a key that a client has used by mistake. */
function decrypt(payload: Payload, { all, lost }: PayloadKeys, message: PayloadMessage): Payload {
  const id = readKeyId(payload);
  if (id === undefined) return payload;
  const data = payload.data ?? new Uint8Array();
  const named = all.filter((key) => key.id === id);
  for (const { bytes } of named) {
    try {
      const decipher = createDecipheriv(CIPHER, bytes, data.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
      decipher.setAuthTag(data.subarray(-TAG_BYTES));
      return message.decode(Buffer.concat([decipher.update(data.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]));
    } catch {
      // Another key of this id may fit.
    }
  }
  // Temporal's client decodes the memos of all workflows that it lists.
  if (lost.includes(id)) return { metadata: { encoding: Buffer.from('binary/null') } };
  throw new MissingKey(id, named.length > 0);
}
