import { findRejection } from '../activities/approval/earlier-rejections.ts';
import { readClaimFacts, type ApprovedAction } from '../activities/dispatch/claim-facts.ts';
import { chooseCall, isRejectedByPeople } from '../policy/call/choose-call.ts';
import {
  digestAsRequested,
  findEdits,
  getArguments,
  isUnclaimed,
  type CallRequest,
} from '../policy/call/call-request.ts';
import { isAnsweredByTwin, isSameEdit, listTwins } from '../policy/call/twin.ts';
import { currentAction } from '../policy/dispatch/draft-state.ts';
import { findRestoreObstacle } from '../policy/dispatch/obstacle.ts';
import type { StoredCall } from '../store/call/tool-calls.ts';
import { canHaveTwins, identifyEdited, type Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { applyToolGrant, findGrant } from './grant.ts';
import type { CallFacts, Progress } from './next.ts';
import { findBudget, raiseRuling, type Ruling } from './ruling.ts';

type Found = Pick<CallFacts, 'stop' | 'action' | 'latest' | 'grant' | 'twin'>;

/** Reads everything that the next step of a call depends on. Changes nothing. */
export async function readFacts(call: Call, progress: Progress, deps: CallDeps): Promise<CallFacts> {
  const { store } = deps;
  const found: Found = progress.written ? { action: progress.written } : await findAction(call, progress, deps);
  const { action } = found;
  const known = { ...progress, ...found };
  if ((action !== undefined && !isUnclaimed(action.state)) || call.given.contextFailed === true) return known;
  if (isContextStale(call, known)) return { ...known, isStale: true };
  const ruling = await judge(call, known, deps);
  if (action?.state.draft.status !== 'approved') return { ...known, ruling };
  const claim = await readClaimFacts(toApproved(action), deps);
  const mayClaim = call.holder !== undefined && call.connection.signal?.aborted !== true;
  const budget = findBudget(action.state, ruling);
  // A claim checks its budget and the gap in its own transaction.
  const isOverBudget = !mayClaim && budget !== undefined && !(await store.toolCalls.fitsBudget(call.agent, budget));
  const restore = mayClaim ? undefined : findRestoreObstacle(action.state, await store.gaps.get());
  return { ...known, ruling, approval: { claim, mayClaim, isOverBudget, restore } };
}

/** Returns whether a call's facts are about other arguments, or are too old to decide about an approved action. */
function isContextStale({ given, holder }: Call, { action, carriedEdits, hasWaited }: CallFacts): boolean {
  if (given.context === undefined) return false;
  if (!isSameEdit(given.edits, action === undefined ? carriedEdits : findEdits(action.state.draft))) return true;
  const isPoll = holder === undefined && given.waitSeconds > 0;
  return action?.state.draft.status === 'approved' && (hasWaited === true || isPoll);
}

async function judge(call: Call, facts: CallFacts, deps: CallDeps): Promise<Ruling> {
  const { action, carriedEdits } = facts;
  const input = action === undefined ? { ...call.given.input, ...carriedEdits } : getArguments(action.state.draft);
  const judged = await call.entrance.judge(input);
  const doneAt = call.given.repeatable === 'ask' ? findExecution(facts) : undefined;
  const concern = `An equal call was already executed at ${doneAt}. An approval executes it again.`;
  const ruling = doneAt === undefined ? judged : { ...judged, doneAt, concern };
  return applyToolGrant(call, raiseRuling(ruling, call.action, deps.approvalRules), deps);
}

/** Returns when an equal call was last executed. Each action passes this on to its successor. */
function findExecution({ action, latest, twin }: CallFacts): string | undefined {
  if (action !== undefined) return action.state.draft.call.doneAt;
  const times = [latest, twin].flatMap((each) => {
    if (each === undefined) return [];
    const { status, begunAtMs = each.state.createdAtMs, call } = each.state.draft;
    return status === 'completed' || status === 'executing' ? new Date(begunAtMs).toISOString() : (call.doneAt ?? []);
  });
  return times.sort().at(-1);
}

async function findAction(call: Call, { joinedId }: Progress, deps: CallDeps): Promise<Found> {
  const { identity, callId, holder, sessionId, given, entrance } = call;
  const { store } = deps;
  const { stop } = await store.agentSessions.getStatus(sessionId);
  const related = await store.toolCalls.listEqual(identity, callId, joinedId);
  const equal = related.filter(({ state }) => state.draft.call.identity === identity);
  const mayReuseId = entrance.mayReuseId ?? (entrance.awaitsSettlement && isSettled(equal.at(-1)));
  const seeker = { callId, holder, mayReuseId, repeatable: given.repeatable !== false, joinedId };
  const grant = await findGrant(call, deps);
  // A session with a grant neither waits for the requests of others, nor uses up their approvals.
  const usable = grant === undefined ? equal : equal.filter(({ state }) => entrance.isGrant?.(state));
  const chosen = chooseCall(usable, { ...seeker, isDecidedFor: (request) => entrance.isDecidedFor(request) });
  const action = chosen && !(await isRejectionLifted(chosen.state, call, deps)) ? chosen : undefined;
  const found = { stop, action, latest: equal.at(-1), grant };
  if (!canHaveTwins(call) || (action !== undefined && !isUnclaimed(action.state))) return found;
  const edited = action && identifyEdited(call, action.state.draft);
  const twins = listTwins(edited ? await store.toolCalls.listEqual(edited, '') : related, edited ?? identity);
  const answering = twins.find(({ state }) => isAnsweredByTwin(state, seeker));
  return { ...found, action: answering ?? action, twin: twins.at(-1) };
}

function isSettled(action: StoredCall | undefined): boolean {
  return action?.state.draft.status === 'completed_with_error';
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
