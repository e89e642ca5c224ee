import { explainStop } from '../tasks/calls/explain.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { joinWarnings } from '../../policy/approval/warnings.ts';
import {
  describeConflict,
  describeDelay,
  describeLeft,
  describeRetryDelay,
  NOT_DUE,
} from '../../policy/call/answer.ts';
import {
  deriveCallId,
  digestAsRequested,
  findEdits,
  getDueMs,
  isAllowedByLine,
  isUnclaimed,
  type CallRequest,
} from '../../policy/call/call-request.ts';
import { getCallStatus, hasCallEnded, isReplaceable } from '../../policy/call/call-status.ts';
import type { LaterCall } from '../../policy/call/later-call.ts';
import { isRetryDelayed } from '../../policy/call/retry.ts';
import { asksEnough } from '../../policy/call/terms.ts';
import { hasLeft, isOwner, listWaiters } from '../../policy/call/waiters.ts';
import { currentAction, currentDigest } from '../../policy/dispatch/draft-state.ts';
import { findObstacle, type Obstacle } from '../../policy/dispatch/obstacle.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { hasArguments, isPoll, toQuestion, waitsAlone, type Call } from './call.ts';
import { isFromOtherSession } from './other-session.ts';
import type { Progress } from './progress.ts';
import { findWithdrawal } from './renewal.ts';
import { isUnrestricted, type Ruling } from './ruling.ts';
import type { ApprovedSituation, Judged, Known, NewSituation, Situation } from './situation.ts';
import type { CallStep } from './step.ts';
import { refuseAfterWatched } from './watched-key.ts';

const NOT_ITS_TURN = 'an earlier call of this conversation has to finish first';

/** Decides what a call does next. Pauses, limits and budgets are checked in the transaction of the claim. */
export function nextCallStep(call: Call, situation: Situation, nowMs: number): CallStep {
  if (situation.is === 'gone') return { do: 'answer', answer: NOT_DUE };
  const stopped = checkStop(situation);
  if (stopped !== undefined) return stopped;
  // A denial never withdraws the action of another session.
  if (situation.is === 'barred') return { do: 'deny', action: undefined, ruling: situation.denial };
  const mismatch = checkFoundAction(call, situation);
  if (mismatch !== undefined) return mismatch;

  switch (situation.is) {
    case 'without facts':
      return { do: 'refuse without facts' };
    case 'stale':
      return toLookUp(call, situation, nowMs);
    case 'new':
      return (
        leaveToAttempt(call, situation) ??
        findRefusal(call, situation) ??
        awaitRetry(call, situation, nowMs) ??
        toCreation(call, situation, nowMs)
      );
    case 'pending':
      return findRefusal(call, situation) ?? findWithdrawal(call, situation) ?? toWait(call, situation);
    case 'approved':
      return findRefusal(call, situation) ?? findWithdrawal(call, situation) ?? nextStepToClaim(call, situation, nowMs);
    case 'claimed':
      return nextStepAfterClaim(call, situation.action, nowMs);
  }
}

/** A stopped agent starts nothing, but still learns how a claimed action has ended. */
function checkStop({ stop, action }: Known): CallStep | undefined {
  if (stop === undefined || (action !== undefined && !isUnclaimed(action.state))) return undefined;
  return { do: 'answer', answer: { status: 'stopped', message: `Not done: ${explainStop(stop)}` } };
}

/** Returns the step of a call that can't simply adopt the action that it has found. */
function checkFoundAction(call: Call, { action, isGuest, due }: Known): CallStep | undefined {
  if (action === undefined) return undefined;
  if (isPoll(call) && isUnclaimed(action.state) && hasLeft(action.state, call.sessionId))
    return { do: 'answer', answer: describeLeft(action.state) };
  if (isFromOtherSession(call, action.state) && isGuest !== true) return { do: 'refuse without facts' };
  if (isConflict(action.state, call))
    return { do: 'answer', answer: describeConflict(action.state, knowsArguments(call, action.state)) };
  if (due !== undefined && takesPlaceOf(due, action.state, call)) return { do: 'follow', action, due };
  return undefined;
}

/** A job sends its attempt as its call ID. Its poll has no attempt, and so looks like the call of a model. */
function leaveToAttempt(call: Call, { outdated, progress }: NewSituation): CallStep | undefined {
  if (outdated === undefined || !isPoll(call) || progress.replaced !== undefined) return undefined;
  return toReady(outdated.id, undefined);
}

function findRefusal(call: Call, { ruling, action, isGuest, watched }: Judged): CallStep | undefined {
  if (ruling.verdict === 'deny') return { do: 'deny', action: isGuest ? undefined : action, ruling };
  const answer = watched && refuseAfterWatched(call, watched);
  return answer && { do: 'answer', answer };
}

function toWait(call: Call, { action, ruling }: Pick<ApprovedSituation, 'action' | 'ruling'>): CallStep {
  return mustJoin(call, action.state) ? { do: 'join', action } : { do: 'wait', action, ruling };
}

/** A session that waits for a shared action must be on record, so that another one's withdrawal leaves it open. */
function mustJoin(call: Call, request: CallRequest): boolean {
  const { given, entrance, sessionId } = call;
  // A call with `later` is stored anyway.
  if (entrance.offersLater !== true || given.key === undefined || given.later === true || isPoll(call)) return false;
  return !listWaiters(request, []).includes(sessionId);
}

/** Only a call with `later` waits between attempts. Other callers choose the time themselves. */
function awaitRetry(call: Call, situation: NewSituation, nowMs: number): CallStep | undefined {
  const { retrying } = situation;
  if (retrying !== undefined) return { do: 'answer', answer: describeConflict(retrying.state, false) };
  const failed = call.given.later === true ? findReplaced(call, situation, nowMs)?.state : undefined;
  if (failed === undefined || !isRetryDelayed(failed.draft, nowMs)) return undefined;
  return { do: 'answer', answer: describeRetryDelay(failed) };
}

function nextStepToClaim(call: Call, situation: ApprovedSituation, nowMs: number): CallStep {
  const { action, ruling, approval, progress } = situation;
  if (isDeferred(action.state, progress, nowMs)) return toWait(call, situation);

  const obstacle = findObstacle(approval.claim, nowMs);
  // People cannot remove these two obstacles. They can remove the others, unless they have been asked already.
  if (obstacle?.why === 'expired' || obstacle?.why === 'out_of_scope') return { do: 'end', action, obstacle };
  const reason = explainAsking(call, action.state, ruling, obstacle);
  if (reason !== undefined) return { do: 'ask', action, ruling, reason };
  if (obstacle !== undefined) return { do: 'end', action, obstacle };
  if (approval.restore?.why === 'not_covered') return { do: 'ask', action, ruling, reason: approval.restore.reason };
  if (approval.exceeded !== undefined) return { do: 'ask', action, ruling, exceeded: approval.exceeded };
  if (approval.awaitsTurn === true) return { do: 'answer', answer: describeDelay(action.state, true, NOT_ITS_TURN) };
  if (approval.mayClaim) return { do: 'claim', action, ruling };
  if (approval.isPaused === true) return toPaused(call, action.state);
  return toReady(action.state.requestId, findEdits(action.state.draft));
}

/** An action that has executed the edited arguments takes the place of a due call only once it is known to have run. */
function takesPlaceOf(due: LaterCall, other: CallRequest, { identity }: Call): boolean {
  if (other.requestId === due.actionId) return false;
  return other.draft.call.identity === identity || getCallStatus(other) === 'done';
}

function toPaused({ given }: Call, request: CallRequest): CallStep {
  const cause = request.draft.deferred?.reason ?? 'the agent is paused.';
  return { do: 'answer', answer: describeDelay(request, given.later, cause) };
}

/** Sends a caller back to look up its context, unless the action has to wait anyway. */
function toLookUp({ identity }: Call, situation: Known, nowMs: number): CallStep {
  const { progress, action, latest } = situation;
  if (action === undefined)
    return toReady(latest?.state.requestId ?? deriveCallId(identity, 0), progress.replaced?.edits);
  const { requestId, draft } = action.state;
  const mustWait = getCallStatus(action.state) === 'pending' || isDeferred(action.state, progress, nowMs);
  return mustWait ? { do: 'wait', action } : toReady(requestId, findEdits(draft));
}

/** `ready` permits nothing. It tells the caller to look up its facts, for these edits, and to call again. */
export function toReady(id: string, edits: JsonObject | undefined): CallStep {
  return { do: 'answer', answer: { status: 'ready', id, ...omitUndefined({ edits }) } };
}

function toCreation(call: Call, situation: NewSituation, nowMs: number): CallStep {
  const { progress, latest, sessionApproval, ruling } = situation;
  const replaced = findReplaced(call, situation, nowMs);
  const earlier = (replaced ?? latest)?.state;
  // An action that inherits edits must outlast this request, because its caller has to look up their facts. One that
  // inherits an approval must be stored before its claim, so that an approver who takes that back finds it.
  const mayInherit =
    earlier !== undefined &&
    (findEdits(earlier.draft) !== undefined ||
      (earlier.question !== undefined && getCallStatus(earlier) === 'interrupted'));
  return {
    do: 'create',
    latest,
    sessionApproval,
    ruling,
    edits: progress.replaced?.edits,
    replaced,
    isSavedLater:
      ruling.verdict === 'allow' && call.attemptDigest !== undefined && progress.stage !== 'unsaved' && !mayInherit,
  };
}

/** Returns the action whose call a new one continues. Under a key, the latest one may have had other arguments. */
function findReplaced(call: Call, { replaced, latest }: NewSituation, nowMs: number): StoredCall | undefined {
  if (replaced !== undefined) return replaced;
  if (latest === undefined || !isReplaceable(latest.state, nowMs)) return undefined;
  const { draft } = latest.state;
  // A second mug is added to the cart while the first awaits its retry.
  if (waitsAlone(call) && draft.call.retryAtMs !== undefined) return undefined;
  return hasArguments(draft, call.given) ? latest : undefined;
}

function nextStepAfterClaim({ attemptDigest }: Call, action: StoredCall, nowMs: number): CallStep {
  const { draft } = action.state;
  const status = getCallStatus(action.state);
  const isHolder = draft.call.holder === attemptDigest;
  if (status === 'unknown' && !isHolder) return { do: 'block', action };
  if (status !== 'running') return { do: 'answer outcome', action };
  if (nowMs > getDueMs(draft)) return { do: 'mark overdue', action };
  return { do: isHolder ? 'repeat claim' : 'wait', action };
}

/** Returns whether a call's key belongs to other arguments: order 7 is refunded with 20, and the call asks for 30. */
function isConflict(request: CallRequest, call: Call): boolean {
  const { given } = call;
  const { draft } = request;
  const endedWithoutEffect = hasCallEnded(request) && getCallStatus(request) !== 'done';
  if (given.key === undefined || endedWithoutEffect) return false;
  // Retention removes the payloads, and keeps the digests.
  const digest = digestOf({ ...currentAction(draft), payload: given.input });
  // Another session must not learn what an approver has changed, so it only shares an action with exactly its arguments.
  if (!knowsArguments(call, request)) return digest !== currentDigest(draft);
  return [digestAsRequested(draft, given.input), digest].every((each) => !draft.digests.includes(each));
}

function knowsArguments(call: Call, request: CallRequest): boolean {
  return !isFromOtherSession(call, request) || isOwner(request, call.sessionId);
}

/** Returns whether a pause or a limit is known to hold an approved action. */
function isDeferred({ requestId, draft: { deferred } }: CallRequest, progress: Progress, nowMs: number): boolean {
  const isTried = progress.stage === 'tried' && progress.joinedId === requestId;
  // A pause has no known end, so each new call checks it.
  return deferred !== undefined && deferred.untilMs > nowMs && (deferred.result !== 'frozen' || isTried);
}

/** Returns why people must decide about an action that a line or a standing approval has approved. */
function explainAsking(
  call: Call,
  request: CallRequest,
  ruling: Ruling,
  obstacle: Obstacle | undefined,
): string | undefined {
  if (request.question !== undefined) return undefined;
  if (isAllowedByLine(request)) return ruling.verdict === 'allow' ? undefined : ruling.because;
  // The standing approval was chosen for the approvers that the call needed then. Rules and facts may have changed.
  const needsOthers = !isUnrestricted(ruling) && !asksEnough(request.draft.call.question, toQuestion(call, ruling));
  return (
    joinWarnings(ruling.concerns ?? []) ??
    obstacle?.reason ??
    (needsOthers ? 'the call now needs other approvers' : undefined)
  );
}
