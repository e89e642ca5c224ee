import { randomUUID } from 'node:crypto';
import type { CallAnswer } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import { explainToolDenial } from '../../judge/tool-rules.ts';
import { describeCall, describeConflict } from '../../policy/call/answer.ts';
import { deriveCallId, getDueMs, isCall } from '../../policy/call/call-request.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { chooseCall, isRejectedByPeople } from '../../policy/call/choose-call.ts';
import { createDraft, currentAction, isFinalStatus } from '../../policy/dispatch/draft-state.ts';
import { NO_WORKFLOW } from '../../store/call/tool-calls.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import { getErrorCode } from '../../store/database/unavailable.ts';
import { explainStop } from '../agent/calls/explain.ts';
import { findRejection } from '../approval/earlier-rejections.ts';
import type { CallDeps } from './call-deps.ts';
import { endWorkflow, startWorkflow, wakeWorkflow } from './call-workflow.ts';
import { buildCallUpdate, createCaller } from './change-call.ts';
import type { Changed } from './change-call.ts';
import { claimCall, isAllowedByLine } from './claim-call.ts';
import type { GovernedCall, Ruling } from './governed-call.ts';
import { grantClaim, hidesLostClaim, repeatClaim } from './grant-claim.ts';
import { markOverdue, readResult } from './report.ts';

/** How a call stands, and its action if it has one. */
export interface Step {
  readonly answer: CallAnswer;
  readonly stored?: StoredCall;
}

const UNIQUE_VIOLATION = '23505';
const RESTORED =
  "Not executed: Mandate's database was restored, and this call may have run before. Stop now, and tell the person who runs you.";

/** Finds or creates the action of a call, and claims it if it is approved. `joinedId` is the action so far. */
export async function advanceCall(governed: GovernedCall, joinedId: string | undefined, deps: CallDeps): Promise<Step> {
  const { identity, callId, sessionId } = governed;
  const { store } = deps;
  for (let seenId = joinedId; ;) {
    const { stop } = await store.agentSessions.getStatus(sessionId);
    const equal = await store.toolCalls.listEqual(identity, callId, seenId);
    const found = await findAction(equal, governed, seenId, deps);
    const isUnstarted = found === undefined || ['pending', 'approved'].includes(found.state.draft.status);
    if (stop !== undefined && isUnstarted) return { answer: { status: 'stopped', message: explainStop(stop) } };
    if (found !== undefined && isConflict(found.state, governed)) return { answer: describeConflict(found.state) };
    const ruling = isUnstarted ? governed.judge(found && currentAction(found.state.draft).payload) : undefined;
    if (ruling?.verdict === 'deny') return denyCall(found, governed, ruling, deps);
    const latest = equal.at(-1);
    if (found === undefined && latest !== undefined && (await hidesLostClaim(latest, deps)))
      return { answer: { status: 'stopped', message: RESTORED } };
    const repetition = (latest?.state.draft.call.repetition ?? -1) + 1;
    const stored = found ?? (ruling && (await createAction(governed, ruling, repetition, deps)));
    if (stored === undefined || stored === 'changed') continue;
    seenId = stored.state.requestId;
    const step = await takeStep(stored, governed, ruling, seenId !== joinedId, deps);
    if (step !== undefined) return step;
  }
}

async function findAction(
  equal: readonly StoredCall[],
  { callId, given, options, action }: GovernedCall,
  joinedId: string | undefined,
  { store }: CallDeps,
): Promise<StoredCall | undefined> {
  const { isDecidedFor = () => true } = options;
  const found = chooseCall(equal, { callId, repeatable: given.repeatable, joinedId, isDecidedFor });
  if (found === undefined || !isRejectedByPeople(found.state)) return found;
  // People can lift a rejection, and it does not cover other arguments under the same key.
  const { run, action: rejected } = found.state.draft.request;
  return (await findRejection(run, digestOf({ ...rejected, payload: action.payload }), store)) && found;
}

function isConflict({ draft }: CallRequest, { given }: GovernedCall): boolean {
  if (given.key === undefined || (isFinalStatus(draft.status) && draft.status !== 'completed')) return false;
  // Retention removes the payloads, and keeps the digests.
  return [draft.request.action, currentAction(draft)].every(
    (action) => !draft.digests.includes(digestOf({ ...action, payload: given.input })),
  );
}

/** Records a denial. An open action stays, because a mistake in the rules file must not undo people's decisions. */
async function denyCall(
  found: StoredCall | undefined,
  governed: GovernedCall,
  { call }: Ruling,
  { store }: CallDeps,
): Promise<Step> {
  await store.agentSessions.recordCall({ ...governed.toRecord(call), result: 'denied', id: randomUUID() });
  const message = explainToolDenial(call);
  return { answer: { status: 'denied', ...(found && { id: found.state.requestId }), message } };
}

/** Saves a new action. Its workflow starts only if the call needs people or has to wait. */
async function createAction(
  governed: GovernedCall,
  ruling: Ruling,
  repetition: number,
  deps: CallDeps,
): Promise<Changed> {
  const id = deriveCallId(governed.identity, repetition);
  const caller = { ...createCaller(id), execution: NO_WORKFLOW, given: governed.identity };
  const call = { ...ruling.call, repetition };
  const draft = { ...createDraft(governed.toDispatch(id, call), caller.nowMs), call };
  const request = { requestId: id, workflowId: actionWorkflowId(id), createdAtMs: caller.nowMs, draft };
  const update = buildCallUpdate(request, (changing) => {
    changing.recordCreation(ruling.verdict !== 'allow');
    if (ruling.verdict === 'allow') changing.approveWithoutAsking();
  });
  const { requests } = deps.store;
  const version = await requests
    .upsertRequest<number | 'changed' | 'taken'>(caller, (existing) =>
      existing === undefined ? update : { createCallerAnswer: () => (isCall(existing.state) ? 'changed' : 'taken') },
    )
    .catch((error: unknown) => {
      // PostgreSQL cannot lock a row that does not exist yet, so an equal call may insert it first.
      if (getErrorCode(error) === UNIQUE_VIOLATION) return 'changed' as const;
      throw error;
    });
  // Other clients can choose the ids of their requests.
  if (version === 'taken') return createAction(governed, ruling, repetition + 1, deps);
  return version === 'changed' ? version : { ...caller, lastCall: caller.call, version, state: update.state };
}

/** Returns undefined if the action has changed, so that the call is judged again. */
async function takeStep(
  stored: StoredCall,
  governed: GovernedCall,
  ruling: Ruling | undefined,
  isNewlyJoined: boolean,
  deps: CallDeps,
): Promise<Step | undefined> {
  const { state } = stored;
  const { status, deferred, call } = state.draft;
  if (status === 'approved' && ruling !== undefined) {
    // A pause has no known end, so each new call checks it.
    const isDue = (deferred?.untilMs ?? 0) <= Date.now() || (isNewlyJoined && deferred?.result === 'frozen');
    if (isDue) return claimAndAnswer(stored, governed, ruling, deps);
  } else if (status === 'executing' && Date.now() > getDueMs(state.draft)) {
    await markOverdue(state, deps);
    return undefined;
  } else if (status === 'executing' && call.holder === governed.holder) {
    const answer = await repeatClaim(stored, deps);
    return answer && { answer, stored };
  } else if (status === 'pending' && stored.execution === NO_WORKFLOW && isNewlyJoined) {
    await startWorkflow(deps.client, state);
  }
  return { answer: describeCall(state, governed.callId, await readResult(state, deps.store)), stored };
}

async function claimAndAnswer(
  approved: StoredCall,
  governed: GovernedCall,
  ruling: Ruling,
  deps: CallDeps,
): Promise<Step | undefined> {
  const stored = await claimCall(approved, governed, ruling, deps);
  if (stored === 'changed') return undefined;
  const { state } = stored;
  const { status } = state.draft;
  if (status === 'executing') {
    const answer = await grantClaim(stored, isAllowedByLine(state) ? ruling.budget : undefined, deps);
    return answer && { answer, stored };
  }
  if (status === 'pending') await wakeWorkflow(deps.client, state);
  else if (status !== 'approved') void endWorkflow(deps.client, state).catch(() => undefined);
  const isUnclaimed = status === 'approved' && stored === approved;
  const { deferred: _deferred, ...ready } = state.draft;
  return { answer: describeCall(isUnclaimed ? { ...state, draft: ready } : state, governed.callId), stored };
}
