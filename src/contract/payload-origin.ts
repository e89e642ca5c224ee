import { parseTurnWorkflowId } from './ids.ts';

/**
 * Who has written a payload. `mandate`: one of Mandate's processes, for this very workflow or activity. `user`: another
 * program with the key. `keyless`: anyone, because the payload is plain, or a copy of one that was written elsewhere.
 */
export type Origin = 'mandate' | 'user' | 'keyless';

/** What the codec of a server that requires encryption adds to each decoded payload. */
export interface OriginMark {
  readonly origin: Origin;
  /** Workflows and activities from before this time may have plain payloads. */
  readonly sinceMs: number;
}

/** The metadata with the {@link OriginMark}. It only exists between the codec and its process. */
export const ORIGIN = 'mandate-origin';
/** The metadata with which a workflow names the fields of a payload that the codec leaves readable. */
export const PUBLIC_FIELDS = 'mandate-public-fields';

/** The metadata with which a user's workflow in TypeScript names itself as the sender of an event. */
const PARENT = 'mandate-parent';

export const KEYLESS_RESULT = 'Mandate refused the result, because its worker has no payload key.';
export const KEYLESS_INPUT =
  'Mandate refused the input, because it was sent without the payload key. Set MANDATE_PAYLOAD_KEYS to the output of: mandate payload-keys';
export const UNPROVEN_INPUT =
  'Mandate refused the input, because it names a run, but has neither a proof nor the payload key. Sign it with: mandate prove start';

interface Marked {
  readonly metadata?: Readonly<Record<string, Uint8Array>> | null;
}

export function readOriginMark(payload: Marked | null | undefined): OriginMark | undefined {
  const mark = payload?.metadata?.[ORIGIN];
  return mark === undefined ? undefined : (JSON.parse(new TextDecoder().decode(mark)) as OriginMark);
}

/** Anyone can reuse the ID of a child workflow that has closed, and start it with the same input from elsewhere. */
export function isFromOtherParent(input: Marked | null | undefined, parentId: string | undefined): boolean {
  const sender = input?.metadata?.[PARENT];
  return sender !== undefined && new TextDecoder().decode(sender) !== parentId;
}

/** A turn runs on the user's worker. Every other workflow that Mandate waits for is its own. */
export function isResultTrusted(origin: Origin | undefined, workflowId: string): boolean {
  return origin === 'mandate' || (origin === 'user' && parseTurnWorkflowId(workflowId) !== undefined);
}
