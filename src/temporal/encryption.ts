import { fileURLToPath } from 'node:url';
import type { DataConverter, PayloadCodec } from '@temporalio/common';
import proto from '@temporalio/proto';
import { createAesCodec } from '../../packages/tools/shared/payload-codec.ts';
import { parseOptionalKeys, type PayloadKeys } from '../../packages/tools/shared/payload-keys.ts';
import { encryptForPlace, removePlace } from '../../packages/tools/shared/payload-place.ts';
import { CODE_FOLDER } from '../code-folder.ts';

/**
 * Returns the option `dataConverter` of Temporal's clients for an installation that encrypts payloads.
 * `keys` is the value of MANDATE_PAYLOAD_KEYS. Plain payloads stay readable, and without keys nothing is encrypted.
 * It checks no activity's input, so your own workers take `EncryptionPlugin` from `mandate-tools/encryption` instead.
 */
export function createDataConverter(keys: string | undefined): DataConverter {
  const parsed = parseOptionalKeys(keys);
  const failureConverterPath = fileURLToPath(new URL('workflows/shared/failure-converter.cjs', CODE_FOLDER));
  const aes = createCodec(parsed);
  if (parsed.current === undefined) return { payloadCodecs: [aes] };
  const codec: PayloadCodec = {
    encode: (payloads, context) => encryptForPlace(aes, payloads, context),
    decode: async (payloads) => (await aes.decode(payloads)).map(removePlace),
  };
  return { payloadCodecs: [codec], failureConverterPath };
}

export function createCodec(keys: PayloadKeys): PayloadCodec {
  return createAesCodec(keys, proto.temporal.api.common.v1.Payload);
}
