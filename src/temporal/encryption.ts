import { fileURLToPath } from 'node:url';
import type { DataConverter, PayloadCodec } from '@temporalio/common';
import proto from '@temporalio/proto';
import { createAesCodec } from '../../packages/tools/shared/payload-codec.ts';
import { parseOptionalKeys, type PayloadKeys } from '../../packages/tools/shared/payload-keys.ts';
import { CODE_FOLDER } from '../code-folder.ts';

/**
 * Returns the option `dataConverter` of Temporal's clients and workers for an installation that encrypts payloads.
 * `keys` is the value of MANDATE_PAYLOAD_KEYS. Plain payloads stay readable, and without keys nothing is encrypted.
 */
export function createDataConverter(keys: string | undefined): DataConverter {
  const parsed = parseOptionalKeys(keys);
  const failureConverterPath = fileURLToPath(new URL('workflows/shared/failure-converter.cjs', CODE_FOLDER));
  return { payloadCodecs: [createCodec(parsed)], ...(parsed.current !== undefined && { failureConverterPath }) };
}

export function createCodec(keys: PayloadKeys): PayloadCodec {
  return createAesCodec(keys, proto.temporal.api.common.v1.Payload);
}
