import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { DataConverter } from '@temporalio/common';
import type Proto from '@temporalio/proto';
import { createAesCodec, type PayloadMessage } from '../shared/payload-codec.ts';
import { parseOptionalKeys } from '../shared/payload-keys.ts';
import { readPayloadKeys } from './read-keys.ts';

/** Pass this to `bundleWorkflowCode` if you call that, or the messages of your workflows' errors stay unencrypted. */
export const failureConverterPath: string = fileURLToPath(new URL('failure-converter.cjs', import.meta.url));

/**
 * Returns the option `dataConverter` of Temporal's workers and clients. Unencrypted payloads stay readable, and without
 * keys nothing is encrypted.
 * @param keys What `mandate payload-keys` prints. Default: MANDATE_PAYLOAD_KEYS, or the file in MANDATE_PAYLOAD_KEYS_FILE.
 */
export function createDataConverter(keys: string | undefined = readPayloadKeys()): DataConverter {
  const parsed = parseOptionalKeys(keys);
  const payloadCodecs = [createAesCodec(parsed, loadPayloadMessage())];
  return { payloadCodecs, ...(parsed.current !== undefined && { failureConverterPath }) };
}

/** Projects don't list `@temporalio/proto` themselves, so a strict package manager only lets the SDK find it. */
function loadPayloadMessage(): PayloadMessage {
  const common = createRequire(import.meta.url).resolve('@temporalio/common');
  const proto = createRequire(common)('@temporalio/proto') as typeof Proto;
  return proto.temporal.api.common.v1.Payload;
}
