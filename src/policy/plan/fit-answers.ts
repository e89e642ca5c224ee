import type { EventAnswer } from '../../contract/agent/workflow-protocol.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { shrinkLargest } from '../run/large-values.ts';

// Temporal accepts 2 MiB, and a codec that writes base64 adds a third.
const MAX_BYTES = 1_400_000;
// An event has up to 50 answers with two texts each, and a character takes up to six bytes.
const MAX_CHARACTERS = 2_000;
const SHORTENED = "The rest of this answer is left out, because it's too large.";

/** Shortens the largest answers to an event's proposals, such as those with a receipt, until all of them fit. */
export function fitStepAnswers(answers: readonly EventAnswer[]): EventAnswer[] {
  const shorten = ({ outcome, reason, message = '' }: EventAnswer): EventAnswer => ({
    outcome,
    ...(reason !== undefined && { reason: truncateWithEllipsis(reason, MAX_CHARACTERS) }),
    message: `${truncateWithEllipsis(message, MAX_CHARACTERS)} ${SHORTENED}`,
  });
  return [...shrinkLargest(answers, countJsonBytes(answers) - MAX_BYTES, shorten)];
}
