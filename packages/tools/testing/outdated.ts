import type { ToolCall } from '../../../src/contract/call/call.ts';
import {
  getArguments,
  isEqualCall,
  isSibling,
  isUnclaimed,
  listExecutions,
  mayHaveRun,
  type Action,
} from './actions.ts';
import { compareFacts } from './facts.ts';
import { hasOnlyRemarks } from './remarks.ts';

// A model picks seat 12A, then 14C, then 12A. The stored result no longer applies, so the test decides.

const RESULT_LASTS_MS = 86_400_000;

/** Returns whether an outdated result makes a call need approval. A job that restarts expects its results. */
export function needsCurrentResult(call: ToolCall): boolean {
  if (call.key !== undefined || call.repeatable !== false || call.fromProgram) return false;
  // The attempt stands in for a missing call ID.
  return call.callId !== call.attempt || call.remarks === true;
}

/** Returns the action that answers a model's call. `chosen` is that of the latest duplicate call. */
export function checkEarlierRuns(
  actions: readonly Action[],
  call: ToolCall,
  chosen: Action | undefined,
  joined: Action | undefined,
): Action | undefined {
  const open = chosen !== undefined && isUnclaimed(chosen) ? chosen : undefined;
  if (chosen !== open && (call.dueId !== undefined || chosen === joined)) return chosen;
  const replayed = listRuns(actions, call).findLast((run) => isReplay(run, call));
  if (replayed !== undefined) return replayed;
  if (chosen !== undefined && chosen !== open && !mayHaveRun(chosen)) return chosen;
  const last = findLastRun(actions, call, open);
  if (last?.status !== 'done') return last ?? open;
  return last === open?.outdated || isOutdated(actions, call, last) ? open : last;
}

/** Returns the execution that a call would repeat. `open` is the call's action. */
export function findLastRun(actions: readonly Action[], call: ToolCall, open: Action | undefined): Action | undefined {
  const runs =
    open?.edits === undefined
      ? listRuns(actions, call)
      : listExecutions(actions, { ...call, input: getArguments(open) });
  const ordered = runs.toSorted((one, other) => (one.claimedAt ?? 0) - (other.claimedAt ?? 0));
  return ordered.findLast(({ status }) => status !== 'done') ?? ordered.at(-1);
}

function listRuns(actions: readonly Action[], call: ToolCall): Action[] {
  const executions = listExecutions(actions, call);
  return actions.filter((each) => executions.includes(each) || (mayHaveRun(each) && isEqualCall(each.call, call)));
}

function isReplay(run: Action, { callId }: ToolCall): boolean {
  return callId !== undefined && [run.callId, run.call.callId, ...(run.answeredIds ?? [])].includes(callId);
}

function isOutdated(actions: readonly Action[], call: ToolCall, run: Action): boolean {
  return hasRunSince(actions, run, call) || hasAgedOrChanged(run, call, run.show);
}

/** Returns whether the tool has run again in the session. */
export function hasRunSince(actions: readonly Action[], run: Action, call: ToolCall): boolean {
  const since = run.claimedAt ?? 0;
  return actions.some((other) => mayHaveRun(other) && isSibling(other, call) && (other.claimedAt ?? 0) > since);
}

/** Returns whether the gate would have let a watched call run, and it may have had an effect. */
export function wouldHaveRun({ would, watchedOutcome }: Action): boolean {
  return (would === 'allow' || would === 'ask') && watchedOutcome !== 'failed';
}

/** Returns whether the gate would have asked instead of returning the result of the watched call `run`. */
export function isWatchedOutdated(
  actions: readonly Action[],
  call: ToolCall,
  run: Action,
  show: readonly string[] | undefined,
): boolean {
  const answered = actions.filter((each) => wouldHaveRun(each) || each.would === 'repeat');
  const isReplayed = answered.some((each) => each.callId === call.callId && isEqualCall(each.call, call));
  if (isReplayed || !needsCurrentResult(call)) return false;
  const since = actions.slice(actions.indexOf(run) + 1);
  return since.some((other) => wouldHaveRun(other) && isSibling(other, call)) || hasAgedOrChanged(run, call, show);
}

/** Returns whether a run is over a day old, or had other facts than a call without arguments. */
function hasAgedOrChanged(run: Action, call: ToolCall, show: readonly string[] = []): boolean {
  if (Date.now() - Date.parse(run.ranAt ?? '') > RESULT_LASTS_MS) return true;
  if (!hasOnlyRemarks(call)) return false;
  // A failed lookup can't rule out a change.
  if (call.context === undefined) return call.contextFailed === true && run.context !== undefined;
  return compareFacts(run.context ?? {}, call, show).length > 0;
}
