import { findCorrection } from '../../activities/approval/sent-back-calls.ts';
import { markOutcomeUnknown } from '../../activities/dispatch/look-up-outcome.ts';
import { recordOutcome } from '../../activities/dispatch/settle-outcome.ts';
import type { CallAnswer, CallOutcome, OutcomeAnswer } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { describeCall, describeSentBack } from '../../policy/call/answer.ts';
import { isCall, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus, hasCallEnded } from '../../policy/call/call-status.ts';
import type { CallState } from '../../policy/call/call-state.ts';
import { describeOverdue } from '../../policy/call/unknown-groups.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { draftIdentity } from '../../policy/dispatch/draft-state.ts';
import { NO_WORKFLOW, type StoredCall } from '../../store/call/tool-calls.ts';
import type { Store } from '../../store/open.ts';
import { isNestedTooDeeply, stringifyWellFormed } from '../../values/recordable-json.ts';
import type { CallerLink } from './call.ts';
import { endCopy } from './copy.ts';
import type { OutcomeDeps } from './deps.ts';
import { giveBack, scheduleRetry } from './give-back.ts';
import { signalWorkflow, startMissingWorkflow, wakeWorkflow } from './workflow.ts';

// A receipt is also in the ledger and in Temporal.
const MAX_RECEIPT_BYTES = 60_000;

// A caller normally claims an allowed call, or starts the workflow, within this time.
const LEFT_AFTER_MS = 5_000;
const PAGE = 200;

/** Records the outcome that an agent reports. The first outcome counts; a later one of the holder is added. */
export async function reportOutcome(
  { agent, id, connection }: { readonly agent: string; readonly id: string; readonly connection: CallerLink },
  { attempt, outcome, result, error, unstarted, temporary, later, aborted }: CallOutcome,
  deps: OutcomeDeps,
): Promise<OutcomeAnswer> {
  const stored = await findCall(agent, id, deps.store);
  const isHolder = attempt !== undefined && stored?.state.draft.call.holder === digestOf(attempt);
  // The outcome of a claim must not be lost because its key was revoked in the meantime.
  if (!isHolder) await connection.checkCaller?.();
  if (stored === undefined) return { status: 'refused', message: `Agent ${agent} has no call with the id ${id}.` };
  const { state } = stored;
  const { call } = state.draft;
  const status = getCallStatus(state);
  const isFound = outcome === 'happened' && (status === 'unknown' || status === 'done');
  if (!isHolder && !isFound) {
    const message = `This attempt has not claimed action ${id}, so it can only report that an unknown effect happened.`;
    return { status: 'refused', message };
  }
  if (!isHolder && status === 'done') return { status: 'recorded', id };
  if (outcome === 'failed' && unstarted === true) {
    await giveBack(id, () => true, deps);
    return { status: 'recorded', id };
  }
  const failure = sanitizeError(error ?? 'the tool reported that nothing happened');
  if (outcome === 'failed' && temporary === true) {
    const retryAtMs = await scheduleRetry(state, { error: failure, later }, deps);
    if (retryAtMs !== undefined) return { status: 'recorded', id, retryAt: new Date(retryAtMs).toISOString() };
  }
  if (isHolder && call.isClaimedByRepeat && aborted !== true) {
    const session = call.sessionId.slice(`${agent}/`.length);
    await deps.store.laterCalls.markRead(id, session, outcome === 'unknown');
  }
  if (outcome === 'unknown') {
    const reported = toActionError('other', error ?? 'The agent does not know the outcome.');
    if (status === 'running') await markUnknown(state, reported, deps);
    return { status: 'recorded', id };
  }
  const acted =
    outcome === 'happened'
      ? { happened: await createReceipt(id, call.store ? result : undefined, deps.store) }
      : { failed: failure };
  const source = isHolder ? ({ kind: 'attempt', provider: undefined } as const) : ({ kind: 'witness' } as const);
  await recordOutcome(draftIdentity(state.draft), acted, source, `report/${source.kind}/${outcome}`, deps);
  if (hasCallEnded(state)) return { status: 'recorded', id };
  // The caller does not wait for Temporal. A copy without an outcome restores its call as unknown.
  void endCopy(id, outcome, deps).catch(() => undefined);
  if (stored.execution !== NO_WORKFLOW || status !== 'running')
    void signalWorkflow(deps.client, state).catch(() => undefined);
  return { status: 'recorded', id };
}

/** Returns a call of an agent. */
export async function findCall(agent: string, id: string, { requests }: Store): Promise<StoredCall | undefined> {
  const stored = await requests.get(id);
  if (stored === undefined || !isCall(stored.state)) return undefined;
  return stored.state.draft.request.agent === agent ? { ...stored, state: stored.state } : undefined;
}

/** Marks the outcome of a claimed call as unknown, and starts the workflow that takes a person's settlement. */
export async function markUnknown(
  request: CallRequest,
  { error, errorCause }: ActionError,
  deps: OutcomeDeps,
  marks?: Pick<CallState, 'hasLostClaim'>,
): Promise<void> {
  const why = { error: sanitizeError(error), errorCause };
  await markOutcomeUnknown(request.requestId, why, { call: 'report/unknown' }, deps, marks);
  // Workers start a missing workflow later.
  await wakeWorkflow(deps.client, request).catch(() => undefined);
}

export function markOverdue(request: CallRequest, deps: OutcomeDeps): Promise<void> {
  return markUnknown(request, describeOverdue(request.draft.request.timeoutSeconds), deps);
}

/** Marks calls without a timely report as unknown, and gives each call that has to wait a workflow. */
export async function attendCalls(deps: OutcomeDeps): Promise<void> {
  const nowMs = Date.now();
  const [now, before] = [new Date(nowMs).toISOString(), new Date(nowMs - LEFT_AFTER_MS).toISOString()];
  for (const { state } of await deps.store.toolCalls.listUnattended(now, before, PAGE)) {
    if (getCallStatus(state) === 'running') await markOverdue(state, deps);
    else await startMissingWorkflow(deps.client, state);
  }
}

/** The tool has run, so a result that can't be stored as it is must not keep that from being recorded. */
async function createReceipt(id: string, given: Json | undefined, { toolCalls }: Store): Promise<JsonObject> {
  if (given === undefined || isNestedTooDeeply({ result: given })) return {};
  const json = stringifyWellFormed(given);
  const mayBeRepaired = json.includes('\ufffd');
  const result = mayBeRepaired ? (JSON.parse(json) as Json) : given;
  const size = Buffer.byteLength(json);
  if (size <= MAX_RECEIPT_BYTES) return { result };
  await toolCalls.saveResult(id, json);
  return { resultDigest: digestOf(result), size };
}

/** Returns how an action stands, with the stored result of its tool. */
export async function readCallAnswer(
  { state }: StoredCall,
  callId: string,
  { store }: OutcomeDeps,
): Promise<CallAnswer> {
  const correction = await findCorrection(state, store);
  if (correction !== undefined) return describeSentBack(state, correction);
  return describeCall(state, { callId, earlier: state.draft.call.earlier }, await readResult(state, store));
}

/** Returns the result of an action's tool, if it is stored. */
export async function readResult({ requestId, draft }: CallRequest, { toolCalls }: Store): Promise<Json | undefined> {
  const { result, resultDigest } = draft.receipt ?? {};
  return resultDigest === undefined ? result : toolCalls.getResult(requestId);
}
