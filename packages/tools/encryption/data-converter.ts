import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { DataConverter, Payload, PayloadCodec } from '@temporalio/common';
import type Proto from '@temporalio/proto';
import { createAesCodec, type PayloadMessage } from '../shared/payload-codec.ts';
import { parseOptionalKeys } from '../shared/payload-keys.ts';
import {
  ACTIVITY,
  describePlace,
  encryptForPlace,
  MANDATE_PLACE,
  readMetadata,
  removePlace,
} from '../shared/payload-place.ts';
import { InputCheck, RefusedInput, type Refusal } from './input-check.ts';
import { readPayloadKeys } from './read-keys.ts';

/** What a codec has found out about the payloads of an activity. */
export interface CheckedPayloads {
  readonly place: string | undefined;
  readonly refusal: Refusal | undefined;
  /** The names of the activities that they were written for, as far as their writers knew. */
  readonly activities: readonly string[];
}

export const failureConverterPath: string = fileURLToPath(new URL('failure-converter.cjs', import.meta.url));

/**
 * Returns the option `dataConverter` of Temporal's clients. Workers take `EncryptionPlugin` instead. Without keys,
 * nothing is encrypted.
 * @param keys What `mandate payload-keys` prints. Default: MANDATE_PAYLOAD_KEYS, or the file in MANDATE_PAYLOAD_KEYS_FILE.
 */
export function createDataConverter(keys: string | undefined = readPayloadKeys()): DataConverter {
  // A worker may be given this too, and a codec can't tell an activity's input from its result.
  return createCheckingConverter(keys, ({ refusal }) => {
    if (refusal !== undefined) throw new RefusedInput(refusal);
  });
}

/** If there is a key for encrypting, the codec calls `onChecked` whenever it decodes the payloads of an activity. */
export function createCheckingConverter(
  keys: string | undefined,
  onChecked: (checked: CheckedPayloads) => void,
): DataConverter {
  const parsed = parseOptionalKeys(keys);
  const aes = createAesCodec(parsed, loadPayloadMessage());
  if (parsed.current === undefined) return { payloadCodecs: [aes] };

  const check = new InputCheck();
  const codec: PayloadCodec = {
    encode: (payloads, context) => encryptForPlace(aes, payloads, context),
    async decode(payloads, context) {
      const decrypted = await aes.decode(payloads);
      if (context?.type === 'activity' && payloads.length > 0) {
        const activities = decrypted.flatMap(listActivities);
        const refusal = check.findRefusal(payloads, decrypted, context);
        onChecked({ place: describePlace(context), refusal, activities });
      }
      return decrypted.map(removePlace);
    },
  };
  return { payloadCodecs: [codec], failureConverterPath };
}

/** What Mandate writes without a name is for one of its own activities. A client reads those, but no worker runs them. */
function listActivities(payload: Payload): string[] {
  const name = readMetadata(payload, ACTIVITY);
  if (name !== undefined) return [name];
  return readMetadata(payload, MANDATE_PLACE) === undefined ? [] : [''];
}

/** Projects don't list `@temporalio/proto` themselves, so a strict package manager only lets the SDK find it. */
function loadPayloadMessage(): PayloadMessage {
  const common = createRequire(import.meta.url).resolve('@temporalio/common');
  const proto = createRequire(common)('@temporalio/proto') as typeof Proto;
  return proto.temporal.api.common.v1.Payload;
}
