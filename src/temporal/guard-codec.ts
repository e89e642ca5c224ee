// Anyone who reaches Temporal can answer any task, so a server without authentication only trusts what was encrypted.
// Anyone can also copy an encrypted payload to another place, so Mandate encrypts the place along with it.
//
// This codec refuses nothing, because it can't tell a worker's result from a client's signal. It marks each payload with
// its origin for those that can: workflows/shared/guard.ts, worker/keyless-inputs.ts and lib/payload-guard.ts.
import { fileURLToPath } from 'node:url';
import type { DataConverter, Payload, PayloadCodec, SerializationContext } from '@temporalio/common';
import { findOriginal } from '../../packages/tools/shared/embedded-payload.ts';
import { readKeyId } from '../../packages/tools/shared/encrypted.ts';
import { parsePayloadKeys, type PayloadKeys } from '../../packages/tools/shared/payload-keys.ts';
import { CODE_FOLDER } from '../code-folder.ts';
import { ORIGIN, PUBLIC_FIELDS, type Origin, type OriginMark } from '../contract/payload-origin.ts';
import type { PayloadGuard } from '../lib/payload-guard.ts';
import { createCodec, createDataConverter } from './encryption.ts';
import { showFields } from './public-fields.ts';

const PLACE = 'mandate-place';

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
    encode: (payloads, context) => Promise.all(payloads.map((each) => encode(each, describePlace(context), codec))),
    decode: (payloads, context) => Promise.all(payloads.map((each) => decode(each, describePlace(context)))),
  };
}

async function encode(payload: Payload, place: string | undefined, codec: PayloadCodec): Promise<Payload> {
  const { [PUBLIC_FIELDS]: fields, ...metadata } = payload.metadata ?? {};
  const placed = { metadata: { ...metadata, [PLACE]: Buffer.from(place ?? '') }, data: payload.data ?? null };
  const [encrypted = {}] = await codec.encode([placed]);
  return fields === undefined ? encrypted : showFields(payload, encrypted, Buffer.from(fields).toString().split(','));
}

function findOrigin({ metadata }: Payload, place: string | undefined): Origin {
  const writtenFor = metadata?.[PLACE];
  if (writtenFor === undefined) return 'user';
  return Buffer.from(writtenFor).toString() === place ? 'mandate' : 'keyless';
}

function describePlace(context: SerializationContext | undefined): string | undefined {
  if (context?.type === 'workflow') return JSON.stringify([context.workflowId]);
  if (context?.type === 'activity') return JSON.stringify([context.workflowId || '', context.activityId]);
  return undefined;
}
