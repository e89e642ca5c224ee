import { findRejection } from '../activities/approval/earlier-rejections.ts';
import { readClaimFacts } from '../activities/dispatch/claim-facts.ts';
import type { ApprovedAction } from '../activities/dispatch/claim-facts.ts';
import { digestOf } from '../contract/canonical.ts';
import { chooseCall, isRejectedByPeople } from '../policy/call/choose-call.ts';
import { isUnclaimed } from '../policy/call/call-request.ts';
import { currentAction } from '../policy/dispatch/draft-state.ts';
import { findRestoreObstacle } from '../policy/dispatch/obstacle.ts';
import type { StoredCall } from '../store/call/tool-calls.ts';
import type { Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { findGrant } from './grant.ts';
import type { CallFacts, Progress } from './next.ts';
import { findBudget, raiseRuling } from './ruling.ts';

/** Reads everything that the next step of a call depends on. Changes nothing. */
export async function readFacts(call: Call, progress: Progress, deps: CallDeps): Promise<CallFacts> {
  const { store } = deps;
  const found = progress.written === undefined ? await findAction(call, progress, deps) : { action: progress.written };
  const { action } = found;
  if (action !== undefined && !isUnclaimed(action.state)) return { ...progress, ...found };
  const input = action === undefined ? call.given.input : currentAction(action.state.draft).payload;
  const ruling = raiseRuling(await call.entrance.judge(input), call.action, deps.approvalRules);
  if (action?.state.draft.status !== 'approved') return { ...progress, ...found, ruling };
  const claim = await readClaimFacts(toApproved(action), deps);
  const mayClaim = call.holder !== undefined && call.connection.signal?.aborted !== true;
  const budget = findBudget(action.state, ruling);
  // A claim checks its budget and the gap in its own transaction.
  const isOverBudget = !mayClaim && budget !== undefined && !(await store.toolCalls.fitsBudget(call.agent, budget));
  const restore = mayClaim ? undefined : findRestoreObstacle(action.state, await store.gaps.get());
  return { ...progress, ...found, ruling, approval: { claim, mayClaim, isOverBudget, restore } };
}

async function findAction(
  call: Call,
  { joinedId }: Progress,
  deps: CallDeps,
): Promise<Pick<CallFacts, 'stop' | 'action' | 'latest' | 'grant'>> {
  const { identity, callId, sessionId, given, entrance, action } = call;
  const { store } = deps;
  const { stop } = await store.agentSessions.getStatus(sessionId);
  const equal = await store.toolCalls.listEqual(identity, callId, joinedId);
  const seeker = { callId, repeatable: given.repeatable, joinedId };
  const grant = await findGrant(call, deps);
  // A session with a grant neither waits for the requests of others, nor uses up their approvals.
  const usable = grant === undefined ? equal : equal.filter(({ state }) => entrance.isGrant?.(state));
  const chosen = chooseCall(usable, { ...seeker, isDecidedFor: (request) => entrance.isDecidedFor(request) });
  const found = { stop, action: chosen, latest: equal.at(-1), grant };
  if (chosen === undefined || !isRejectedByPeople(chosen.state)) return found;
  // People can lift a rejection, and it does not cover other arguments under the same key.
  const { draft, question } = chosen.state;
  // Under a key, another session than the first may have asked people.
  const [run, rejected] = [question?.subject.run ?? draft.request.run, draft.request.action];
  const rejection = await findRejection(run, digestOf({ ...rejected, payload: action.payload }), store);
  return { ...found, action: rejection && chosen };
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
