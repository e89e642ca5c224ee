// Anyone who reaches Temporal can answer any task, so a server without authentication only trusts what was encrypted.
// Anyone can also copy an encrypted payload to another place, so Mandate encrypts the place along with it.
//
// This codec refuses nothing, because it can't tell a worker's result from a client's signal. It marks each payload with
// its origin for those that can: workflows/shared/guard.ts, worker/keyless-inputs.ts and lib/payload-guard.ts.
import { fileURLToPath } from 'node:url';
import type { DataConverter, Payload, PayloadCodec } from '@temporalio/common';
import { findOriginal } from '../../packages/tools/shared/embedded-payload.ts';
import { readKeyId } from '../../packages/tools/shared/encrypted.ts';
import { parsePayloadKeys, type PayloadKeys } from '../../packages/tools/shared/payload-keys.ts';
import {
  addPlace,
  describePlace,
  MANDATE_PLACE,
  readMetadata,
  USER_PLACE,
} from '../../packages/tools/shared/payload-place.ts';
import { CODE_FOLDER } from '../code-folder.ts';
import { ORIGIN, PUBLIC_FIELDS, type Origin, type OriginMark } from '../contract/payload-origin.ts';
import type { PayloadGuard } from '../lib/payload-guard.ts';
import { createCodec, createDataConverter } from './encryption.ts';
import { showFields } from './public-fields.ts';

/** Returns the data converter of a server that has required encryption since this time. */
export function createGuardedConverter(keys: string, sinceMs: number): DataConverter {
  return {
    ...createDataConverter(keys),
    payloadConverterPath: fileURLToPath(new URL('temporal/metadata-converter.cjs', CODE_FOLDER)),
    payloadCodecs: [createGuard(parsePayloadKeys(keys), sinceMs)],
  };
}

function createGuard(keys: PayloadKeys, sinceMs: number): PayloadGuard {
  const codec = createCodec(keys);
  const decode = async (payload: Payload, place: string | undefined): Promise<Payload> => {
    const original = findOriginal(payload);
    const [decoded = original] = await codec.decode([original]);
    const keyId = readKeyId(original);
    // Anything decodes with a lost key.
    const isEncrypted = keyId !== undefined && !keys.lost.includes(keyId);
    const mark: OriginMark = { origin: isEncrypted ? findOrigin(decoded, place) : 'keyless', sinceMs };
    return {
      metadata: { ...decoded.metadata, [ORIGIN]: Buffer.from(JSON.stringify(mark)) },
      data: decoded.data ?? null,
    };
  };
  return {
    sinceMs,
    onKeylessWorker: () => undefined,
    encode: (payloads, context) =>
      Promise.all(addPlace(payloads, MANDATE_PLACE, describePlace(context) ?? '').map((each) => encode(each, codec))),
    decode: (payloads, context) => Promise.all(payloads.map((each) => decode(each, describePlace(context)))),
  };
}

async function encode(payload: Payload, codec: PayloadCodec): Promise<Payload> {
  const { [PUBLIC_FIELDS]: fields, ...metadata } = payload.metadata ?? {};
  const [encrypted = {}] = await codec.encode([{ metadata, data: payload.data ?? null }]);
  return fields === undefined ? encrypted : showFields(payload, encrypted, Buffer.from(fields).toString().split(','));
}

function findOrigin(payload: Payload, place: string | undefined): Origin {
  const byMandate = readMetadata(payload, MANDATE_PLACE);
  if (byMandate !== undefined) return byMandate === place ? 'mandate' : 'keyless';
  // Codecs in other languages may not write a place.
  const byUser = readMetadata(payload, USER_PLACE);
  return byUser === undefined || byUser === place ? 'user' : 'keyless';
}
