import type {
  CallAnswer,
  CallOutcome,
  OutcomeAnswer,
  ToolCall,
  WatchAnswer,
  WatchedCall,
  Withdrawal,
  WithdrawalAnswer,
} from '../../../src/contract/call/call.ts';
import { isEqualCall, isUnclaimed, type Action } from './actions.ts';
import { ERRORS, TESTER } from './answers.ts';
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
  if (action.status === 'running' || action.status === 'unknown') recordOutcome(action, report);
  const { claimer } = action;
  const isRead = report.unstarted !== true && report.aborted !== true;
  if (isHolder && claimer !== undefined && claimer.dueId === undefined && isRead)
    state.markRead(action, claimer.session);
  return { status: 'recorded', id };
}

function recordOutcome(action: Action, { outcome, result, error, unstarted }: CallOutcome): void {
  if (outcome === 'happened') {
    action.status = 'done';
    action.result = action.claimer?.store === false ? undefined : result;
    action.error = undefined;
  } else if (outcome === 'failed') {
    action.status = 'failed';
    action.error = unstarted === true ? ERRORS.unstarted : (error ?? 'the tool reported that nothing happened');
    action.isGivenBack = unstarted === true;
    action.isReplaced = unstarted === true;
  } else if (action.status === 'running') {
    action.status = 'unknown';
    action.error = error ?? 'The agent does not know the outcome.';
  }
}

/** Gives back the claim of an attempt that never got its answer. */
export function giveBack(state: State, { attempt }: ToolCall): CallAnswer {
  const claimed = state.actions.find(({ claimer }) => claimer !== undefined && claimer.attempt === attempt);
  if (claimed !== undefined) reportOutcome(state, claimed.id, { attempt, outcome: 'failed', unstarted: true });
  return { status: 'failed', message: `Not executed: ${ERRORS.unstarted} You may call it again.` };
}

export function withdraw({ actions }: State, id: string, { session, reason }: Withdrawal): WithdrawalAnswer {
  const refuse = (message: string): WithdrawalAnswer => ({ status: 'refused', message });
  let action = actions.find((each) => each.id === id);
  if (action === undefined) return refuse(`Agent ${TESTER} has no call with the id ${id}.`);
  while (action.replacement !== undefined) action = action.replacement;
  if (session !== undefined && session !== action.call.session)
    return refuse(`Request ${id} belongs to another session, so it stays.`);
  if (action.claimer !== undefined && action.isGivenBack !== true)
    return refuse(`Action ${id} is already claimed, so it can no longer be withdrawn.`);
  if (isUnclaimed(action) || action.isGivenBack === true) {
    action.isGivenBack = false;
    action.status = 'withdrawn';
    action.error = `Withdrawn by agent ${TESTER}${reason === undefined ? '.' : `: ${JSON.stringify(reason)}`}`;
    // Only a call that already waits reads of the withdrawal.
    action.holder = '';
  }
  return { status: 'withdrawn', id };
}

export function recordWatched(state: State, call: ToolCall & WatchedCall): WatchAnswer {
  const sent = state.actions.find((each) => each.status === 'watched' && each.call.attempt === call.attempt);
  const action = sent ?? addWatched(state, call);
  return { status: 'recorded', id: action.id, would: action.would ?? 'fail', rule: TESTER, because: '' };
}

function addWatched(state: State, call: ToolCall & WatchedCall): Action {
  const ruling = call.contextFailed === true ? undefined : state.judge(call, call.input);
  const earlier = state.actions.findLast(
    ({ would, watchedOutcome, call: other }) =>
      (would === 'allow' || would === 'ask') && watchedOutcome !== 'failed' && isEqualCall(other, call),
  );
  const isRepeat =
    earlier !== undefined &&
    (call.repeatable === false || earlier.watchedOutcome === 'unknown' || earlier.callId === call.callId);
  const asksAgain = earlier !== undefined && call.repeatable === 'ask' && ruling?.verdict === 'allow';

  const action = state.add(call, 'watched');
  action.would = asksAgain ? 'ask' : (ruling?.verdict ?? 'fail');
  if (isRepeat) action.would = 'repeat';
  action.watchedOutcome = call.outcome === 'unknown' && ruling?.irreversible === false ? 'failed' : call.outcome;
  action.ranAt = new Date().toISOString();
  return action;
}
