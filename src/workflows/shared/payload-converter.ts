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
    const character = String.fromCharCode(data[at] ?? 0);
    if (inText) {
      if (character === '\\') at += 1;
      else if (character === '"') inText = false;
    } else if (character === '"') inText = true;
    else if (character === '[' || character === '{') depth += 1;
    else if (character === ']' || character === '}') depth -= 1;
    if (depth > MAX_DEPTH) return true;
  }
  return false;
}
