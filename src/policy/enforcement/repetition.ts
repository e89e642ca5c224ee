import type { Detection } from '../../contract/enforcement.ts';
import type { JsonObject } from '../../contract/json.ts';
import { errorFingerprint } from '../agent/fingerprint.ts';

/** The result of an action that an agent has proposed. */
export interface ProposalResult {
  /** The agent's name for the proposal. */
  readonly name: string;
  readonly status: string;
  readonly receipt?: JsonObject;
  readonly error?: string;
}

// From this attempt on, the agent knows the result in advance.
const NOTED_AFTER = 3;
const WITHHELD_AFTER = 6;

const FAILURES = new Set(['completed_with_error', 'verify_failed', 'terminal_unrecoverable']);

/**
 * Judges whether an agent repeats an action that always has the same result. `resultsOfSameAction` are those of exactly this
 * action in any order. Successful repetitions are only noted, since they may be intended.
 */
export function judgeRepetition(resultsOfSameAction: readonly ProposalResult[]): Detection {
  const most = countMostFrequent(resultsOfSameAction.map(maskFailure));
  if (most < NOTED_AFTER) return { confidence: 'NONE', reason: '', unsupported: [] };
  const isDone = resultsOfSameAction.some(({ status }) => status === 'completed');
  const exception = most > countMostFrequent(resultsOfSameAction) ? ' apart from numbers and IDs' : '';
  return {
    confidence: most >= WITHHELD_AFTER && !isDone ? 'HIGH' : 'LOW',
    reason: `the same action was proposed ${most} times before, each time with the same result${exception}`,
    unsupported: [],
  };
}

function countMostFrequent(results: readonly ProposalResult[]): number {
  const times = new Map<string, number>();
  for (const { status, receipt, error } of results) {
    const result = JSON.stringify([status, receipt, error]);
    times.set(result, (times.get(result) ?? 0) + 1);
  }
  return Math.max(0, ...times.values());
}

/** A new request ID or timestamp in each error would hide a loop. */
function maskFailure(result: ProposalResult): ProposalResult {
  const { status, error } = result;
  if (error === undefined || !FAILURES.has(status)) return result;
  // The fingerprint takes an ID such as `req_8fKx2Lq` for a word.
  const masked = error.replace(/[\w-]{6,}/g, (word) => (/\d/.test(word) ? '0' : word));
  return { ...result, error: errorFingerprint(status, masked) };
}
