import type {
  CallAnswer,
  CallOutcome,
  OutcomeAnswer,
  ToolCall,
  WatchAnswer,
  WatchedCall,
} from '../../../src/contract/call/call.ts';
import { isEqualCall, type Action } from './actions.ts';
import { ERRORS, TESTER } from './answers.ts';
import { isWatchedOutdated, wouldHaveRun } from './outdated.ts';
import { planRetry } from './retry.ts';
import type { State } from './state.ts';

// What an agent tells Mandate besides its calls.

export function reportOutcome(state: State, id: string, report: CallOutcome): OutcomeAnswer {
  const action = state.actions.find((each) => each.id === id);
  if (action === undefined) return { status: 'refused', message: `Agent ${TESTER} has no call with the id ${id}.` };
  const isHolder = action.claimer !== undefined && action.holder === report.attempt;
  const isFound = report.outcome === 'happened' && (action.status === 'unknown' || action.status === 'done');
  if (!isHolder && !isFound) {
    const message = `This attempt has not claimed action ${id}, so it can only report that an unknown effect happened.`;
    return { status: 'refused', message };
  }
  // The first outcome counts.
  if (action.status === 'running' || action.status === 'unknown') recordOutcome(state, action, report);
  const { claimer, retryAtMs } = action;
  if (retryAtMs !== undefined) return { status: 'recorded', id, retryAt: new Date(retryAtMs).toISOString() };
  const isRead = report.unstarted !== true && report.aborted !== true;
  if (isHolder && claimer !== undefined && claimer.dueId === undefined && isRead)
    state.markRead(action, claimer.session);
  return { status: 'recorded', id };
}

function recordOutcome(state: State, action: Action, report: CallOutcome): void {
  const { outcome, result, error } = report;
  if (outcome === 'happened') {
    action.status = 'done';
    action.result = action.claimer?.store === false ? undefined : result;
    action.error = undefined;
  } else if (outcome === 'failed') {
    recordFailure(state, action, report);
  } else if (action.status === 'running') {
    action.status = 'unknown';
    action.error = error ?? 'The agent does not know the outcome.';
  }
}

function recordFailure(state: State, action: Action, { error, unstarted, temporary, later }: CallOutcome): void {
  action.status = 'failed';
  action.error = unstarted === true ? ERRORS.unstarted : (error ?? 'the tool reported that nothing happened');
  if (unstarted === true) return interrupt(action);
  const retryAtMs = temporary === true ? planRetry(action) : undefined;
  if (retryAtMs === undefined) return;

  interrupt(action);
  action.attempt ??= 1;
  action.retryAtMs = retryAtMs;
  if (later !== undefined) state.addDue(action, { callId: action.callId, ...later }, action.made);
}

/** Lets the next duplicate call continue an action, unless its agent has withdrawn it in the meantime. */
function interrupt(action: Action): void {
  action.isReplaced = true;
  if (action.isWithdrawnByAgent === true) action.status = 'withdrawn';
  else action.isInterrupted = true;
}

/** Gives back the claim of an attempt that never got its answer. */
export function giveBack(state: State, { attempt }: ToolCall): CallAnswer {
  const claimed = state.actions.find(({ claimer }) => claimer !== undefined && claimer.attempt === attempt);
  if (claimed !== undefined) reportOutcome(state, claimed.id, { attempt, outcome: 'failed', unstarted: true });
  return { status: 'failed', message: `Not done: ${ERRORS.unstarted} Make exactly the same call again.` };
}

export function recordWatched(state: State, call: ToolCall & WatchedCall): WatchAnswer {
  const sent = state.actions.find((each) => each.status === 'watched' && each.call.attempt === call.attempt);
  const action = sent ?? addWatched(state, call);
  return { status: 'recorded', id: action.id, would: action.would ?? 'fail', rule: TESTER, because: '' };
}

function addWatched(state: State, call: ToolCall & WatchedCall): Action {
  const ruling = call.contextFailed === true ? undefined : state.judge(call, call.input);
  const earlier = state.actions.findLast((each) => wouldHaveRun(each) && isEqualCall(each.call, call));
  const isOutdated = earlier !== undefined && isWatchedOutdated(state.actions, call, earlier, ruling?.show);
  const mayRunAgain = call.repeatable !== false || isOutdated;
  const isRepeat =
    earlier !== undefined && (!mayRunAgain || earlier.watchedOutcome === 'unknown' || earlier.callId === call.callId);
  const mayRepeat = call.repeatable === true || (isOutdated && ruling?.irreversible === false);
  const asksAgain = earlier !== undefined && !mayRepeat && ruling?.verdict === 'allow';

  const action = state.add(call, 'watched');
  action.would = asksAgain ? 'ask' : (ruling?.verdict ?? 'fail');
  if (isRepeat) action.would = 'repeat';
  action.watchedOutcome = call.outcome === 'unknown' && ruling?.irreversible === false ? 'failed' : call.outcome;
  action.ranAt = new Date().toISOString();
  return action;
}
