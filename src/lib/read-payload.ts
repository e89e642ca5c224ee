import type { LoadedDataConverter, Payload } from '@temporalio/common';
import { MissingKey, readKeyId } from '../../packages/tools/shared/encrypted.ts';

/** Returns the value of a payload from a raw history or description, decrypted with the keys of a client. */
export async function readPayload(
  { options }: { readonly options: { readonly loadedDataConverter: LoadedDataConverter } },
  payload: Payload | null | undefined,
): Promise<unknown> {
  if (!payload) return undefined;
  const { payloadCodecs, payloadConverter } = options.loadedDataConverter;
  let decoded = payload;
  for (const codec of payloadCodecs.toReversed()) [decoded = payload] = await codec.decode([decoded]);
  const id = readKeyId(decoded);
  if (id !== undefined) throw new MissingKey(id);
  return payloadConverter.fromPayload(decoded);
}
