import type { AskedAction } from '../../../packages/tools/shared/guessed-error.ts';
import type { Json } from '../../contract/json.ts';
import { isNestedTooDeeply } from '../../values/recordable-json.ts';
import type { RunOutcome } from './gate.ts';
import { parseExactly } from './json.ts';
import { findAnyError, findReportedError, interpretAnswer } from './meaning.ts';
import type { Packet, Rpc } from './message.ts';

// The limit of a report, less its other fields.
const MAX_RESULT_BYTES = 16 * 1_024 * 1_024 - 4_096;

/** Returns what the relay reports about an answer. `isHarmless`: the tool only reads, or its rule lets it run twice. */
export function readOutcome(answer: Packet, asked: AskedAction, isHarmless: boolean): RunOutcome {
  // A suspicion only serves to hold back a retry. A log that was read may well begin with "Error:".
  if (isHarmless && findReportedError({}, answer) === undefined) return toSuccess(answer);
  const meaning = interpretAnswer(answer, asked);
  switch (meaning.is) {
    case 'done':
      return toSuccess(answer);
    case 'failed':
      return { outcome: 'failed', error: meaning.error };
    case 'reported_loss':
      if (isHarmless) return { outcome: 'failed', error: meaning.error };
      // "Closed the session that timed out" is too weak a sign to alert an operator.
      if (findAnyError({}, answer) === undefined) return toErred(meaning.error, isHarmless);
      return { outcome: 'unknown', error: meaning.error, hasEnded: true };
    case 'returned_error':
    case 'guessed_error':
    case 'unreadable':
      return toErred(meaning.error, isHarmless);
  }
}

/** Returns the report of a tool that has run, and whose error doesn't say how far it got. */
export function toErred(error: string, isHarmless: boolean): RunOutcome {
  return { outcome: isHarmless ? 'failed' : 'unknown', error, hasErred: true };
}

export function needsInput({ rpc }: Packet): boolean {
  return rpc.result?.['resultType'] === 'input_required';
}

function toSuccess({ text, rpc }: Packet): RunOutcome {
  if (Buffer.byteLength(text) > MAX_RESULT_BYTES || isNestedTooDeeply(rpc.result)) return { outcome: 'happened' };
  return { outcome: 'happened', result: (parseExactly(text) as Rpc).result as Json };
}
