import { defaultPayloadConverter, type PayloadConverter } from '@temporalio/common';
import { MissingKey, readKeyId } from '../../../packages/tools/shared/encrypted.ts';

/**
 * Replaces a payload that cannot be decoded. It fits no schema, so handlers refuse it like any malformed message.
 * Otherwise one bad signal would fail the workflow task again and again.
 */
export class Undecodable {
  readonly undecodable: string;

  constructor(reason: string) {
    this.undecodable = reason;
  }
}

// Far deeper than real data. Deeper payloads could overflow the stack when they are serialised again.
const MAX_DEPTH = 1_000;
// Bytes are compared as numbers, because the sandbox is slow to look up a global such as `String` for each of them.
const [QUOTE, BACKSLASH, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [0x22, 0x5c, 0x5b, 0x5d, 0x7b, 0x7d];

export const payloadConverter: PayloadConverter = {
  toPayload: (value, context, hint) => defaultPayloadConverter.toPayload(value, context, hint),
  fromPayload: ((payload, context, hint) => {
    // This worker has no keys. The task fails, so that one with keys takes it and no decision is lost.
    const keyId = readKeyId(payload);
    if (keyId !== undefined) throw new MissingKey(keyId);
    try {
      if (isTooDeep(payload.data))
        return new Undecodable(
          `The message is nested more than ${MAX_DEPTH} levels deep. Flatten it and send it again.`,
        );
      return defaultPayloadConverter.fromPayload(payload, context, hint);
    } catch (error) {
      return new Undecodable(error instanceof Error ? error.message : String(error));
    }
  }) as PayloadConverter['fromPayload'],
};

/** Returns whether JSON is nested too deeply, without parsing it. */
function isTooDeep(data: Uint8Array | null | undefined): boolean {
  if (!data || data.length <= 2 * MAX_DEPTH) return false;
  let depth = 0;
  let inText = false;
  for (let at = 0; at < data.length; at += 1) {
    const byte = data[at];
    if (inText) {
      if (byte === BACKSLASH) at += 1;
      else if (byte === QUOTE) inText = false;
    } else if (byte === QUOTE) inText = true;
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) depth += 1;
    else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) depth -= 1;
    if (depth > MAX_DEPTH) return true;
  }
  return false;
}
