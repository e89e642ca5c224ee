import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import {
  getArguments,
  getSession,
  hasEndedWithdrawn,
  isEqualCall,
  isOwner,
  isPoll,
  isSame,
  isUnclaimed,
  listEqual,
  listExecutions,
  tick,
  type Action,
} from './actions.ts';
import { adviseOnFacts } from './advice.ts';
import {
  describeAction,
  describeConflict,
  describeDenial,
  describeRetryDelay,
  describeTurn,
  describeReview,
  describeSentBack,
  describeWatchedKey,
  NO_CONTEXT,
} from './answers.ts';
import { findCorrection } from './corrections.ts';
import { awaitsTurn } from './due.ts';
import { listChangedFacts } from './facts.ts';
import { withholdOutcome } from './other-session.ts';
import { findLastRun, needsCurrentResult } from './outdated.ts';
import { listReworded, overtakes, summarizeEarlier } from './remarks.ts';
import { findKeyReservation, isRetryDelayed } from './retry.ts';
import type { State } from './state.ts';
import { checkTurn, describeReady } from './turns.ts';
import type { Ruling } from './verdicts.ts';

const START_WITHIN_MS = 30_000;

/** The actions that concern a call. */
interface Related {
  /** The action that answers the call. */
  readonly found: Action | undefined;
  /** The action for which the call has waited so far. */
  readonly joined?: Action | undefined;
  /** The action that a new one would continue. */
  readonly interrupted?: Action | undefined;
}

/** Answers a call without waiting. */
export function passGate(state: State, call: ToolCall, { found, joined, interrupted }: Related): CallAnswer {
  const refusal = found && checkKey(state, call, found);
  if (refusal !== undefined) return refusal;
  if (found !== undefined && !isUnclaimed(found)) return answerClaimed(state, call, found);
  if (call.contextFailed === true) return NO_CONTEXT;
  if (found !== undefined && hasStaleFacts(call, found, joined))
    return found.status === 'approved' ? describeReady(state, call, found) : describeAction(found, call);

  const outdated = found === undefined && isPoll(call) ? findOutdatedRun(state, call) : undefined;
  // A job sends its attempt as its call ID, so only a request with an attempt tells it from a model.
  if (outdated !== undefined) return { status: 'ready', id: outdated.id };

  const ruling = state.judge(call, found === undefined ? call.input : getArguments(found));
  if (ruling.verdict === 'deny') return deny(state, call, ruling, found);
  const watched = findWatchedRun(state, call);
  if (watched?.watchedOutcome === 'happened' && call.repeatable === false) return describeWatchedKey(watched);

  const retrying = found === undefined ? findKeyReservation(state, call) : undefined;
  if (retrying !== undefined) return describeConflict(retrying, false);
  // Only a call with `later` waits between attempts. Other callers choose the time themselves.
  if (found === undefined && interrupted !== undefined && call.later === true && isRetryDelayed(interrupted))
    return describeRetryDelay(interrupted);

  let action = found ?? createAction(state, call, interrupted);
  // A new action may have inherited edits, which are not judged yet.
  if (found === undefined && action.edits !== undefined) return passGate(state, call, { found: action });
  action = renewRequest(state, call, action, ruling);
  const reworded = listReworded(state.actions, call, action);
  const isRisky = action.outdated !== undefined && ruling.irreversible !== false;
  action.mayRepeat = watched !== undefined || isRisky || (call.repeatable === 'ask' && hasRun(state, call));
  const hasChanged = listChangedFacts(action, call, ruling).length > 0;
  const needsPerson = ruling.verdict === 'ask' || reworded.length > 0 || action.mayRepeat || hasChanged;
  const earlier = summarizeEarlier(action, reworded);
  if (call.attempt !== undefined && !(hasChanged && action.status === 'waiting')) action.context = call.context;
  if (needsPerson && action.approvedAt === undefined) state.ask(action, ruling, reworded);
  if (action.status === 'waiting') return describeReview(action, call, earlier);
  if (awaitsTurn(state, action, call)) return describeTurn(action, call);
  if (call.attempt === undefined) return describeAction(action, call);
  return checkTurn(state, call, action, ruling) ?? claim(action, call, ruling);
}

function findOutdatedRun({ actions }: State, call: ToolCall, open?: Action): Action | undefined {
  return needsCurrentResult(call) ? findLastRun(actions, call, open) : undefined;
}

/** Returns the action, or a new one if the approver has not seen what the call would do now. */
function renewRequest(state: State, call: ToolCall, action: Action, ruling: Ruling): Action {
  const outdated = findOutdatedRun(state, call, action);
  const isAsked = action.status === 'waiting' || action.approvedAt !== undefined;
  // The test has changed the arguments to ones that ran before, and wasn't told.
  const isUnwarned = isAsked && outdated !== undefined && outdated !== action.outdated;
  if (!isAsked) action.outdated = outdated;
  const isOvertaken = isUnwarned || listReworded(state.actions, call, action).some((other) => overtakes(other, action));
  // A poll may repeat old facts, and another session has other facts.
  const isFresh = call.attempt !== undefined && action.call.session === call.session;
  const isCompared = action.status === 'waiting' ? isFresh : action.approvedAt !== undefined;
  const changedFacts = isCompared ? listChangedFacts(action, call, ruling) : [];
  if (!isOvertaken && changedFacts.length === 0) return action;

  let cause = isOvertaken ? 'A reworded call has started in the meantime' : 'The facts of this call have changed';
  if (isUnwarned) cause = 'These arguments have already run';
  state.withdraw(action, `${cause}, so a new request asks again.`);
  // A model that cancels flight B while the cancellation of flight A waits has made another call.
  const isOtherCall = !isOvertaken && call.dueId === undefined;
  action.isSuperseded = isOtherCall;
  const renewed = isOtherCall ? state.add(call, 'approved') : state.replace(action, call);
  renewed.edits = action.edits;
  renewed.outdated = outdated;
  renewed.changedFacts = changedFacts;
  renewed.warning = adviseOnFacts(changedFacts, action.changedFacts);
  state.ask(renewed, ruling, listReworded(state.actions, call, renewed));
  return renewed;
}

/** Refuses a call whose key belongs to other arguments, or that the rules deny although another session has made it. */
function checkKey(state: State, call: ToolCall, action: Action): CallAnswer | undefined {
  if (call.key === undefined) return undefined;
  const hasEnded = ['failed', 'rejected', 'expired', 'withdrawn'].includes(action.status);
  // Another session must not learn what an approver has changed, so it only shares an action with exactly its arguments.
  const knowsArguments = isOwner(action, call.session);
  const isKnown = isSame(call.input, getArguments(action)) || (knowsArguments && isSame(call.input, action.call.input));
  if (getSession(action) !== call.session) {
    if (call.contextFailed === true) return NO_CONTEXT;
    const ruling = state.judge(call, { ...call.input, ...call.edits });
    if (ruling.verdict === 'deny') return deny(state, call, ruling);
  }
  return hasEnded || isKnown ? undefined : describeConflict(action, knowsArguments);
}

function answerClaimed({ actions }: State, call: ToolCall, action: Action): CallAnswer {
  if (action.status === 'running' && action.holder === call.attempt) return permit(action, call);
  const reachesModel = call.attempt !== undefined || call.waitSeconds > 0;
  if (action.status === 'expired' && reachesModel) action.holder ??= call.attempt ?? '';
  const isOwnTry = action.callId === call.callId && call.contextFailed !== true;
  if (hasEndedWithdrawn(action) && isOwnTry) action.toldTo ??= call.attempt;
  if (action.status === 'done' && call.callId !== undefined && call.dueId === undefined)
    action.answeredIds = [...(action.answeredIds ?? []), call.callId];
  const correction = findCorrection(actions, action);
  const answer = correction === undefined ? describeAction(action, call) : describeSentBack(action, correction);
  return getSession(action) === call.session ? answer : withholdOutcome(answer, action);
}

/** Returns whether the facts are about other arguments than the edited ones, or from before a wait. */
function hasStaleFacts(call: ToolCall, action: Action, joined: Action | undefined): boolean {
  if (call.context === undefined) return false;
  return !isSame(call.edits, action.edits) || (action.status === 'approved' && (isPoll(call) || joined !== undefined));
}

function deny(state: State, call: ToolCall, { because = 'the test denies it' }: Ruling, open?: Action): CallAnswer {
  // A framework that can pause asks twice about one call.
  const isListed = ({ status, callId, call: other }: Action): boolean =>
    status === 'denied' && callId === call.callId && isEqualCall(other, call);
  const action = open ?? state.actions.find(isListed) ?? state.add(call, 'denied');
  action.status = 'denied';
  action.error = because;
  return describeDenial(because, open?.edits);
}

/** Returns a watched call that has used up the key of a call, or may have. */
function findWatchedRun({ actions }: State, call: ToolCall): Action | undefined {
  if (call.key === undefined || call.repeatable === true) return undefined;
  const equal = actions.filter((each) => isEqualCall(each.call, call));
  const findLast = (outcome: string): Action | undefined => equal.findLast((each) => each.watchedOutcome === outcome);
  return findLast('happened') ?? findLast('unknown');
}

function hasRun({ actions }: State, call: ToolCall): boolean {
  const earlier = [...listEqual(actions, call), ...listExecutions(actions, call)];
  return earlier.some(({ status }) => status === 'done' || status === 'running');
}

function createAction(state: State, call: ToolCall, before: Action | undefined): Action {
  if (before === undefined) return state.add(call, 'approved');
  // An approval stays that of the session that has requested it.
  const { session } = before.approvedAt === undefined ? call : before.call;
  const action = state.replace(before, { ...call, session });
  action.approvedAt = before.approvedAt;
  action.warnedOf = before.warnedOf;
  action.outdated = before.outdated;
  action.context = before.context;
  return action;
}

function claim(action: Action, call: ToolCall, { irreversible, show }: Ruling): CallAnswer {
  const owner = getSession(action);
  if (owner !== call.session && !action.waiters.has(owner)) action.waiters.set(owner, action.call);
  action.status = 'running';
  action.claimer = call;
  action.show ??= show;
  action.holder = call.attempt;
  action.callId = call.callId ?? '';
  action.claimedAt = tick();
  action.ranAt = new Date().toISOString();
  action.isReversible = irreversible === false;
  return permit(action, call);
}

function permit({ id, edits, isReversible }: Action, { timeoutSeconds }: ToolCall): CallAnswer {
  const startWithinMs = Math.min(START_WITHIN_MS, timeoutSeconds * 1_000);
  return { status: 'run', id, ...(edits && { edits }), ...(isReversible && { reversible: true }), startWithinMs };
}
