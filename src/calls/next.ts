import { explainStop } from '../agent-runtime/calls/explain.ts';
import type { CallAnswer } from '../contract/call/call.ts';
import { digestOf } from '../contract/canonical.ts';
import type { JsonObject } from '../contract/json.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { permitsAnyEdit } from '../judge/terms.ts';
import { describeConflict, describeWait, NOT_DUE } from '../policy/call/answer.ts';
import {
  deriveCallId,
  digestAsRequested,
  findEdits,
  getDueMs,
  isAllowedByLine,
  isUnclaimed,
  type CallRequest,
} from '../policy/call/call-request.ts';
import { getCallStatus, isReplaceable } from '../policy/call/call-status.ts';
import { isSameEdit } from '../policy/call/executed-arguments.ts';
import type { LaterCall } from '../policy/call/later-call.ts';
import { asksEnough, formatTerms, meetsTerms } from '../policy/call/terms.ts';
import { currentAction, isFinalStatus } from '../policy/dispatch/draft-state.ts';
import { findObstacle, type ClaimFacts, type Obstacle, type RestoreObstacle } from '../policy/dispatch/obstacle.ts';
import type { SessionStatus } from '../store/agent/agent-sessions.ts';
import type { StoredCall } from '../store/call/tool-calls.ts';
import type { WatchedRun } from '../store/call/watched-calls.ts';
import { toQuestion, type Call } from './call.ts';
import { isFromOtherSession, type Access } from './other-session.ts';
import type { Progress } from './progress.ts';
import { isUnrestricted, type Ruling } from './ruling.ts';
import { refuseAfterWatched } from './watched-key.ts';

// A call is what an agent sends, perhaps many times. Equal calls share one stored action. The code also calls its row a
// request: `draft` says what is done and how far that has come, and `question` has the votes if people were asked.

/** Everything that the next step of a call depends on. */
export interface Situation {
  readonly progress: Progress;
  readonly stop?: SessionStatus['stop'] | undefined;
  /** The action that answers the call. */
  readonly action?: StoredCall | undefined;
  /** The latest action of an equal call. */
  readonly latest?: StoredCall | undefined;
  /** The request in which people have approved an equal call for the whole session. A new action inherits that. */
  readonly sessionApproval?: CallRequest | undefined;
  /** The latest action that has executed the same arguments. */
  readonly sameArguments?: StoredCall | undefined;
  /** Set for the call of a poller. `gone`: it has ended without its action, or its outcome is delivered. */
  readonly due?: LaterCall | 'gone' | undefined;
  /** The action of `due`, if a new one must replace it. */
  readonly replaced?: StoredCall | undefined;
  /** Set if the action belongs to another session, unless the call's facts are missing. */
  readonly access?: Access | undefined;
  /**
   * Set in place of `ruling` if the facts in the call's `context` are out of date: they were looked up before the call
   * waited for its approval, or for order 7, which an approver has since changed to order 8.
   */
  readonly isStale?: true;
  /** What the rules say now. Set until the action is claimed or has ended. */
  readonly ruling?: Ruling;
  /** Set with `ruling` if a call with the same key ran while its agent was only watched, and asked for no permission. */
  readonly watched?: WatchedRun | undefined;
  /** Set while the action is approved. */
  readonly approval?: {
    readonly claim: ClaimFacts;
    /** Why people's approval no longer counts. */
    readonly lapse?: string | undefined;
    /** False if the caller has gone, or only asks how its action stands. */
    readonly mayClaim: boolean;
    /** Set for a call that neither claims nor waits, while a pause holds its action. */
    readonly isPaused?: boolean;
    /** The budget that has no room for the call. */
    readonly exceeded?: string | undefined;
    readonly restore?: RestoreObstacle | undefined;
  };
}

export type CallStep =
  | { readonly do: 'answer'; readonly answer: CallAnswer }
  | { readonly do: 'refuse without facts' }
  | { readonly do: 'deny'; readonly action: StoredCall | undefined; readonly ruling: Ruling }
  | {
      readonly do: 'create';
      readonly latest: StoredCall | undefined;
      readonly sessionApproval: CallRequest | undefined;
      readonly ruling: Ruling;
      readonly edits: JsonObject | undefined;
      readonly replaces: string | undefined;
      /** Set if the transaction of the claim saves the new action too, which spares an allowed call a second one. */
      readonly isSavedLater: boolean;
    }
  | {
      readonly do: 'withdraw';
      readonly action: StoredCall;
      readonly reason: string;
      /** Names the cause, so that a call withdraws a waiting request only once for it. Empty if an approval has lapsed. */
      readonly terms: string;
      readonly edits?: JsonObject | undefined;
      /** Set if the next action is for another call, so that a poller delivers the end of this one. */
      readonly isSuperseded?: boolean;
    }
  | { readonly do: 'follow'; readonly action: StoredCall; readonly due: LaterCall }
  | { readonly do: 'end'; readonly action: StoredCall; readonly obstacle: Obstacle }
  | {
      readonly do: 'ask';
      readonly action: StoredCall;
      readonly ruling: Ruling;
      readonly reason?: string;
      readonly exceeded?: string;
    }
  | { readonly do: 'claim'; readonly action: StoredCall; readonly ruling: Ruling }
  | { readonly do: 'wait'; readonly action: StoredCall; readonly ruling?: Ruling }
  // The steps after a claim. `block` keeps the call from running until a person settles the action's unknown outcome.
  | { readonly do: 'repeat claim' | 'mark overdue' | 'answer outcome' | 'block'; readonly action: StoredCall };

// The causes of a withdrawal that are no change of approvers.
const IRREVERSIBLE = 'irreversible';
const APPROVED_FOR_SESSION = 'approved for the session';
const CHANGED_FACTS = 'changed facts';
const OVERTAKEN = 'overtaken';

const NEW_TERMS = 'The rules now have other terms for this call, so a new request replaces this one.';

/** Decides what a call does next. Pauses, limits and budgets are checked in the transaction of the claim. */
export function nextCallStep(call: Call, situation: Situation, nowMs: number): CallStep {
  const { progress, stop, action, ruling, approval, due } = situation;
  if (due === 'gone') return { do: 'answer', answer: NOT_DUE };
  if (stop !== undefined && (action === undefined || isUnclaimed(action.state)))
    return { do: 'answer', answer: { status: 'stopped', message: explainStop(stop) } };
  const barred = action && checkAccess(call, action.state, situation.access);
  if (barred !== undefined) return barred;
  if (action !== undefined && isConflict(action.state, call))
    return { do: 'answer', answer: describeConflict(action.state, situation.access?.mayReadArguments ?? true) };
  if (due !== undefined && action !== undefined && takesPlaceOf(due, action.state, call))
    return { do: 'follow', action, due };
  if (call.given.contextFailed === true && (action === undefined || isUnclaimed(action.state)))
    return { do: 'refuse without facts' };
  if (situation.isStale === true) return toLookUp(call, situation, nowMs);
  // A denial withdraws the call's action, but never that of another session.
  if (ruling?.verdict === 'deny')
    return { do: 'deny', action: situation.access === undefined ? action : undefined, ruling };
  const refusal = situation.watched && refuseAfterWatched(call, situation.watched);
  if (refusal !== undefined) return { do: 'answer', answer: refusal };
  if (action === undefined) return toCreation(call, situation, ruling as Ruling, nowMs);
  if (ruling === undefined) return nextStepAfterClaim(call, action, nowMs);

  const terms = findNewTerms(call, action.state, ruling);
  // Two callers with different rules would otherwise withdraw each other's requests without end.
  if (terms !== undefined && (approval !== undefined || terms !== progress.replaced?.terms))
    return { do: 'withdraw', action, reason: NEW_TERMS, terms, edits: findCarriedEdits(call, action.state, terms) };
  if (approval?.lapse !== undefined) return { do: 'withdraw', action, reason: approval.lapse, terms: '' };
  const renewal = findRenewal(call, action.state, { ...situation, ruling });
  if (renewal !== undefined) return { do: 'withdraw', action, ...renewal, edits: findEdits(action.state.draft) };
  if (approval === undefined || isDeferred(action.state, progress, nowMs)) return { do: 'wait', action, ruling };

  const obstacle = findObstacle(approval.claim, nowMs);
  // People cannot remove these two obstacles. They can remove the others, unless they have been asked already.
  if (obstacle?.why === 'expired' || obstacle?.why === 'out_of_scope') return { do: 'end', action, obstacle };
  const reason = explainAsking(call, action.state, ruling, obstacle);
  if (reason !== undefined) return { do: 'ask', action, ruling, reason };
  if (obstacle !== undefined) return { do: 'end', action, obstacle };
  if (approval.restore?.why === 'not_covered') return { do: 'ask', action, ruling, reason: approval.restore.reason };
  if (approval.exceeded !== undefined) return { do: 'ask', action, ruling, exceeded: approval.exceeded };
  if (approval.mayClaim) return { do: 'claim', action, ruling };
  if (approval.isPaused === true) return toPaused(call, action.state);
  return toReady(action.state.requestId, findEdits(action.state.draft));
}

/** An action that has executed the edited arguments takes the place of a due call only once it is known to have run. */
function takesPlaceOf(due: LaterCall, other: CallRequest, { identity }: Call): boolean {
  if (other.requestId === due.actionId) return false;
  return other.draft.call.identity === identity || getCallStatus(other) === 'done';
}

function toPaused({ callId, given }: Call, request: CallRequest): CallStep {
  const cause = request.draft.deferred?.reason ?? 'the agent is paused.';
  return { do: 'answer', answer: describeWait(request, { callId, isLater: given.later }, 'limit', cause) };
}

/** Returns the step of a call that must not learn of another session's action, or not yet. It leaves the action alone. */
function checkAccess(call: Call, request: CallRequest, access: Access | undefined): CallStep | undefined {
  if (!isFromOtherSession(call, request)) return undefined;
  if (access === undefined) return { do: 'refuse without facts' };
  if (access.denial !== undefined) return { do: 'deny', action: undefined, ruling: access.denial };
  if (access.mayReadArguments || isUnclaimed(request) || isConflict(request, call)) return undefined;
  // The action ran with an approver's edits, so the caller needs the facts about those.
  const edits = findEdits(request.draft);
  if (call.given.context !== undefined && !isSameEdit(call.given.edits, edits))
    return toReady(request.requestId, edits);
  return { do: 'answer', answer: describeConflict(request, false) };
}

/** Sends a caller back to look up its context, unless the action has to wait anyway. */
function toLookUp({ identity }: Call, situation: Situation, nowMs: number): CallStep {
  const { progress, action, latest } = situation;
  if (action === undefined)
    return toReady(latest?.state.requestId ?? deriveCallId(identity, 0), progress.replaced?.edits);
  const { requestId, draft } = action.state;
  const mustWait = draft.status === 'pending' || isDeferred(action.state, progress, nowMs);
  return mustWait ? { do: 'wait', action } : toReady(requestId, findEdits(draft));
}

/** `ready` permits nothing. It tells the caller to look up its facts, for these edits, and to call again. */
function toReady(id: string, edits: JsonObject | undefined): CallStep {
  return { do: 'answer', answer: { status: 'ready', id, ...omitUndefined({ edits }) } };
}

function toCreation(
  { attemptDigest, given }: Call,
  { progress, latest, sessionApproval, replaced }: Situation,
  ruling: Ruling,
  nowMs: number,
): CallStep {
  // An action that inherits edits must outlast this request, because its caller has to look up their facts. One that
  // inherits an approval must be stored before its claim, so that an approver who takes that back finds it.
  const mayInherit =
    latest !== undefined &&
    (findEdits(latest.state.draft) !== undefined ||
      (latest.state.question !== undefined && getCallStatus(latest.state) === 'interrupted'));
  return {
    do: 'create',
    latest,
    sessionApproval,
    ruling,
    edits: progress.replaced?.edits,
    replaces: (replaced ?? findReplaced(given, latest, nowMs))?.state.requestId,
    isSavedLater:
      ruling.verdict === 'allow' && attemptDigest !== undefined && progress.stage !== 'unsaved' && !mayInherit,
  };
}

/** Returns the latest action if a new one continues its call. Under a key, it may have had other arguments. */
function findReplaced({ input }: Call['given'], latest: StoredCall | undefined, nowMs: number): StoredCall | undefined {
  if (latest === undefined || !isReplaceable(latest.state, nowMs)) return undefined;
  const { draft } = latest.state;
  return draft.digests.includes(digestAsRequested(draft, input)) ? latest : undefined;
}

/** Returns why a new request must replace this one, if its approvers have not seen what the call would do now. */
function findRenewal(
  { attemptDigest, given }: Call,
  { draft, question }: CallRequest,
  { ruling, progress, access }: Situation & { readonly ruling: Ruling },
): { readonly reason: string; readonly terms: string; readonly isSuperseded?: boolean } | undefined {
  if (ruling.isOvertaken === true)
    return { reason: 'A reworded call has started since the approval, so a new request asks again.', terms: OVERTAKEN };
  if (ruling.changedFacts === undefined) return undefined;
  const isPoller = given.dueId !== undefined;
  const reason = 'The facts of this call have changed, so a new request asks again.';
  // A model that cancels flight B while the cancellation of flight A waits has made another call.
  const renewal = { reason, terms: CHANGED_FACTS, isSuperseded: !isPoller };
  // A poller passes an action that no person has approved to people as it is.
  if (draft.status === 'approved') return question === undefined && isPoller ? undefined : renewal;
  // A poll may repeat old facts, and another session has other facts. Either would replace requests without end.
  const isFresh = attemptDigest !== undefined && access === undefined;
  return isFresh && progress.replaced?.terms !== CHANGED_FACTS ? renewal : undefined;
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
function isConflict({ draft }: CallRequest, { given }: Call): boolean {
  if (given.key === undefined || (isFinalStatus(draft.status) && draft.status !== 'completed')) return false;
  // Retention removes the payloads, and keeps the digests.
  const digests = [digestAsRequested(draft, given.input), digestOf({ ...currentAction(draft), payload: given.input })];
  return digests.every((digest) => !draft.digests.includes(digest));
}

/**
 * Returns the terms that the rules require now, if people were asked under weaker ones: Ana was asked, and the line
 * now needs two approvers.
 */
function findNewTerms(call: Call, request: CallRequest, ruling: Ruling): string | undefined {
  const { draft, question } = request;
  if (ruling.isFaulty === true || (draft.status === 'approved' && question === undefined)) return undefined;
  // People have allowed this MCP tool, with any arguments, for the session. So its other calls need not wait any more.
  if (ruling.isApprovedForSession && draft.status === 'pending' && draft.call.offersSession)
    return APPROVED_FOR_SESSION;
  if (isUnrestricted(ruling)) return undefined;
  if (ruling.isIrreversible === true && draft.call.question.irreversible !== true) return IRREVERSIBLE;
  const isEdited = draft.edited !== undefined;
  // An approver has lowered 900 to 9, which a line allows, so no other approvers are needed. `refuseEdit` says the same.
  // If only an approval rule makes the call ask, `findObstacle` checks that rule.
  if (isEdited && permitsAnyEdit(ruling.isRaised === true ? { ...ruling, verdict: 'allow' } : ruling)) return undefined;
  // The line of the edited arguments need not permit edits itself.
  const needed = { ...toQuestion(call, ruling), ...(isEdited && { editable: draft.call.question.editable ?? [] }) };
  return meetsTerms(request, needed) ? undefined : formatTerms(needed);
}

/**
 * Returns the edits of a withdrawn request, if they can be the cause of its new terms. An approver chooses another
 * order, whose facts need other approvers. These are then asked about that order, not about the first one.
 */
function findCarriedEdits({ given }: Call, { draft }: CallRequest, terms: string): JsonObject | undefined {
  return given.context !== undefined || terms === IRREVERSIBLE ? findEdits(draft) : undefined;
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
  return ruling.concern ?? obstacle?.reason ?? (needsOthers ? 'the call now needs other approvers' : undefined);
}
