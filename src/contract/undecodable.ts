import { z } from 'zod';

// A workflow passes on a payload that it could not decode in this form.
const Undecoded = z.strictObject({ undecodable: z.string() });

const ADVICE =
  'Send it as JSON (json/plain), with no codec or the one from createDataConverter. Mandate supports no other codecs.';

/** Returns why a workflow could not read a payload as JSON, or undefined if it could. */
export function explainUndecodable(payload: unknown): string | undefined {
  if (payload instanceof Uint8Array) return `The payload is bytes in the encoding binary/plain. ${ADVICE}`;
  const reason = Undecoded.safeParse(payload).data?.undecodable;
  if (reason === undefined) return undefined;
  const encoding = /^Unknown encoding: (.*)$/s.exec(reason)?.[1];
  return encoding === undefined
    ? `The payload cannot be decoded: ${reason}`
    : `The payload has the unknown encoding ${JSON.stringify(encoding.slice(0, 100))}. ${ADVICE}`;
}
