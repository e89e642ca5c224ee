import type { Detection } from '../../contract/enforcement.ts';
import type { JsonObject } from '../../contract/json.ts';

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

/**
 * Judges whether an agent repeats an action that always has the same result. `resultsOfSameAction` are those of exactly this
 * action in any order. Successful repetitions are only noted, since they may be intended.
 */
export function judgeRepetition(resultsOfSameAction: readonly ProposalResult[]): Detection {
  const times = new Map<string, number>();
  for (const { status, receipt, error } of resultsOfSameAction) {
    const result = JSON.stringify([status, receipt, error]);
    times.set(result, (times.get(result) ?? 0) + 1);
  }
  const most = Math.max(0, ...times.values());
  if (most < NOTED_AFTER) return { confidence: 'NONE', reason: '', unsupported: [] };
  const isDone = resultsOfSameAction.some(({ status }) => status === 'completed');
  return {
    confidence: most >= WITHHELD_AFTER && !isDone ? 'HIGH' : 'LOW',
    reason: `the same action was proposed ${most} times before, each time with the same result`,
    unsupported: [],
  };
}
