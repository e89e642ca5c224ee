import { findRejection } from '../../activities/approval/earlier-rejections.ts';
import { readClaimFacts, type ApprovedAction } from '../../activities/dispatch/claim-facts.ts';
import {
  digestAsRequested,
  findEdits,
  getArguments,
  isUnclaimed,
  type CallRequest,
} from '../../policy/call/call-request.ts';
import { getCallStatus, hasStarted, isReplaceable } from '../../policy/call/call-status.ts';
import { chooseCall, isRejectedByPeople } from '../../policy/call/choose-call.ts';
import { preventsRepetition, isSameEdit, listExecutions } from '../../policy/call/executed-arguments.ts';
import { needsCurrentResult } from '../../policy/call/outdated-result.ts';
import { isSentBack } from '../../policy/call/sent-back.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import { findRestoreObstacle } from '../../policy/dispatch/obstacle.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { hasArguments, isIdentifiedByArguments, isPoll, identifyEdited, waitsAlone, type Call } from './call.ts';
import { addConcerns } from './concerns.ts';
import type { CallDeps } from './deps.ts';
import { checkEarlierRuns } from './earlier-run.ts';
import { isGivenBack } from './give-back.ts';
import { explainLapse } from './lapsed-approval.ts';
import { findOwnDenial, isFromOtherSession } from './other-session.ts';
import type { Progress } from './progress.ts';
import { findBudget, raiseRuling, type Ruling } from './ruling.ts';
import { applyToolApproval, findSessionApproval } from './session-approval.ts';
import type { ApprovalFacts, Found, Judged, Known, Situation } from './situation.ts';
import { findWatchedRun } from './watched-key.ts';

/** Reads everything that the next step of a call depends on. Changes nothing. */
export async function readSituation(call: Call, progress: Progress, deps: CallDeps): Promise<Situation> {
  const found = progress.written ? { action: progress.written } : await findAction(call, progress, deps);
  if (found === 'gone') return { is: 'gone' };
  const { action } = found;
  const hasFacts = call.given.contextFailed !== true;

  let known: Known = { progress, ...found };
  if (action !== undefined && hasFacts && isFromOtherSession(call, action.state)) {
    const denial = await findOwnDenial(call);
    if (denial !== undefined) return { is: 'barred', ...known, action, denial };
    known = { ...known, isGuest: true };
  }
  if (action !== undefined && !isUnclaimed(action.state)) return { is: 'claimed', ...known, action };
  if (!hasFacts) return { is: 'without facts', ...known };
  if (isContextStale(call, known)) return { is: 'stale', ...known };

  const watched = await findWatchedRun(call, deps);
  const ruling = progress.ruling ?? (await judge(call, { ...known, watched }, deps));
  const judged = { ...known, watched, ruling };
  if (action === undefined) return { is: 'new', ...judged, action };
  if (getCallStatus(action.state) === 'pending') return { is: 'pending', ...judged, action };
  return { is: 'approved', ...judged, action, approval: await readApprovalFacts(call, action, ruling, deps) };
}

async function readApprovalFacts(
  call: Call,
  action: StoredCall,
  ruling: Ruling,
  deps: CallDeps,
): Promise<ApprovalFacts> {
  const { store } = deps;
  const claim = await readClaimFacts(toApproved(action), deps);
  const mayClaim = call.attemptDigest !== undefined && call.connection.signal?.aborted !== true;
  const budget = findBudget(action.state, ruling);
  // A claim checks its budget and the gap in its own transaction.
  const charges = mayClaim || budget === undefined ? undefined : await store.budgets.toCharges(budget);
  const exceeded = charges && (await store.budgets.findExceeded(call.agent, charges))?.text;
  const restore = mayClaim ? undefined : findRestoreObstacle(action.state, await store.gaps.get());
  const lapse = await explainLapse(action.state, store);
  const isPaused = await isStillPaused(call, action.state, deps);
  // A poller has waited for its turn to get its lease.
  const isRepeat = call.given.later === true && call.given.dueId === undefined && action.unsaved === undefined;
  const awaitsTurn =
    isRepeat && (await store.laterCalls.awaitsTurn(action.state.requestId, call.given.session, call.forPollers?.id));
  return { claim, lapse, mayClaim, awaitsTurn, exceeded, restore, isPaused };
}

/** A claim finds out by itself whether a pause has ended. A caller that only asks would be sent to claim in vain. */
async function isStillPaused(
  { attemptDigest, given }: Call,
  { draft }: CallRequest,
  { store }: CallDeps,
): Promise<boolean> {
  if (attemptDigest !== undefined || given.waitSeconds > 0 || draft.deferred?.result !== 'frozen') return false;
  const stop = await store.claims.findStopOfEffects({ ...draft.request, ...currentAction(draft) });
  return stop !== undefined && stop.kind !== 'revoked';
}

/** Returns whether a call's facts are about other arguments, or are too old to decide about an approved action. */
function isContextStale(call: Call, { action, progress }: Known): boolean {
  const { given } = call;
  if (given.context === undefined) return false;
  if (!isSameEdit(given.edits, action === undefined ? progress.replaced?.edits : findEdits(action.state.draft)))
    return true;
  return (
    action !== undefined && getCallStatus(action.state) === 'approved' && (progress.hasWaited === true || isPoll(call))
  );
}

async function judge(call: Call, situation: Omit<Judged, 'ruling'>, deps: CallDeps): Promise<Ruling> {
  const { action, progress } = situation;
  const input =
    action === undefined ? { ...call.given.input, ...progress.replaced?.edits } : getArguments(action.state.draft);
  const judged = await call.entrance.judge(input);
  const ruling = await addConcerns(call, input, { judged, situation }, deps);
  return applyToolApproval(call, raiseRuling(ruling, call.action, deps.approvalRules), deps);
}

/** Returns the action that answers a call, if any, and the earlier actions from which a new one would inherit. */
export async function findAction(call: Call, progress: Progress, deps: CallDeps): Promise<Found | 'gone'> {
  const { joinedId } = progress;
  const { identity, callId, attemptDigest, sessionId, given, entrance } = call;
  const { store } = deps;
  const { stop } = await store.agentSessions.getStatus(sessionId);
  const related = await store.toolCalls.listDuplicates(identity, callId, joinedId, call.question.run);
  const duplicates = related.filter(({ state }) => state.draft.call.identity === identity);
  const mayReuseId = entrance.mayReuseId ?? (entrance.awaitsSettlement && hadNoEffect(duplicates.at(-1)));
  const repeatable = given.repeatable !== false;
  const lookup = { callId, attemptDigest, mayReuseId, repeatable, waitsAlone: waitsAlone(call), joinedId };
  const sessionApproval = await findSessionApproval(call, deps);
  // A session whose call is approved for all its length neither waits for the requests of others, nor uses up their approvals.
  const usable =
    sessionApproval === undefined ? duplicates : duplicates.filter(({ state }) => entrance.isSessionApproval?.(state));
  const chosen = chooseCall(usable, { ...lookup, isDecidedFor: (request) => entrance.isDecidedFor(request) });
  const ofDuplicate = chosen && !(await isRejectionLifted(chosen.state, call, deps)) ? chosen : undefined;
  const polled = await findOwn(call, duplicates, deps);
  if (polled === 'gone') return polled;
  const { due, own, replaced } = polled;
  const action = own ?? ofDuplicate;
  const latest = duplicates.at(-1);
  const retrying =
    action === undefined && latest !== undefined && (await reservesKey(latest.state, call, deps)) ? latest : undefined;
  const followsDraft = related.some(({ state }) => isSentBack(state, given.tool));
  const found = { stop, action, latest, retrying, sessionApproval, due, replaced, followsDraft };
  if (!isIdentifiedByArguments(call)) return found;
  const edited = action && identifyEdited(call, action.state.draft);
  const mayHaveRun = related.some(({ state }) => followsRun(state));
  if (mayHaveRun && needsCurrentResult(given))
    return { ...found, ...(await checkEarlierRuns(call, action, progress, store)) };
  if (action !== undefined && !isUnclaimed(action.state)) return found;
  const executions = listExecutions(
    edited ? await store.toolCalls.listDuplicates(edited, '') : related,
    edited ?? identity,
  );
  const answering = executions.find(({ state }) => preventsRepetition(state, lookup));
  return { ...found, action: answering ?? action, sameArguments: executions.at(-1) };
}

/** Returns whether an action has started, or is about an earlier one that has, perhaps through edited arguments. */
function followsRun(action: CallRequest): boolean {
  return hasStarted(action) || action.draft.call.outdated !== undefined || findEdits(action.draft) !== undefined;
}

/**
 * Returns the action that a call continues, if the call names it: a poller by its due call, and one of several
 * duplicate calls by its call ID. It is read after the duplicate calls: if another caller replaces the action in
 * between, this one finds the new action here, or else fails to create one with the same id.
 */
async function findOwn(call: Call, duplicates: readonly StoredCall[], { store }: CallDeps): Promise<Own | 'gone'> {
  const { agent, callId, given } = call;
  if (given.dueId !== undefined) {
    const due = (await store.laterCalls.get(agent, given.dueId))?.later;
    const action = due && (await store.toolCalls.get(due.actionId));
    if (due === undefined || action === undefined || due.endedAs !== undefined) return 'gone';
    return { due, ...(await continueAction(action, store)) };
  }
  const last = waitsAlone(call) ? duplicates.findLast(({ state }) => state.draft.call.callId === callId) : undefined;
  const awaitsRetry = last?.state.draft.call.retryAtMs !== undefined && isReplaceable(last.state, Date.now());
  return awaitsRetry ? continueAction(last, store) : {};
}

type Own = Pick<Found, 'due' | 'replaced'> & { readonly own?: StoredCall };

/** An action is replaced only once, or two actions would inherit its approval. */
async function continueAction(action: StoredCall, { toolCalls }: CallDeps['store']): Promise<Own> {
  const current = await toolCalls.findCurrent(action);
  return current === action && isReplaceable(action.state, Date.now()) ? { replaced: action } : { own: current };
}

/** Returns whether pollers are going to retry an action that has the call's key, and other arguments. */
async function reservesKey(action: CallRequest, { given }: Call, { store }: CallDeps): Promise<boolean> {
  const { requestId, draft } = action;
  if (given.key === undefined || draft.call.retryAtMs === undefined || !isReplaceable(action, Date.now())) return false;
  if (hasArguments(draft, given)) return false;
  return (await store.laterCalls.listOfAction(requestId)).some(({ endedAs }) => endedAs === undefined);
}

/** Returns whether an action was claimed, and is known to have had no effect. */
function hadNoEffect(action: StoredCall | undefined): boolean {
  return action !== undefined && (getCallStatus(action.state) === 'failed' || isGivenBack(action.state.draft));
}

/** People can lift a rejection, and it does not cover other arguments under the same key. */
async function isRejectionLifted(request: CallRequest, { given }: Call, { store }: CallDeps): Promise<boolean> {
  if (!isRejectedByPeople(request)) return false;
  const { draft, question } = request;
  // Under a key, another session than the first may have asked people.
  const run = question?.subject.run ?? draft.request.run;
  return (await findRejection(run, digestAsRequested(draft, given.input), store)) === undefined;
}

function toApproved({ state: { requestId, draft, question } }: StoredCall): ApprovedAction {
  const { agent, run } = draft.request;
  return {
    draftId: requestId,
    agent,
    run,
    action: currentAction(draft),
    declared: [],
    ready: { nonDelegable: [] },
    expiresAtMs: draft.expiresAtMs,
    asked: question?.approval.terms ?? 'none',
    mandate: draft.mandate,
  };
}
