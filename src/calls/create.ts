import { APPROVAL_TIMEOUT_SECONDS } from '../contract/approval/terms.ts';
import type { CallAnswer } from '../contract/call/call.ts';
import type { DispatchInput } from '../contract/dispatch/dispatch.ts';
import { actionWorkflowId, codingAgentSessionLedgerRun } from '../contract/ids.ts';
import { omitUndefined } from '../contract/omit-undefined.ts';
import { deriveCallId, isCall } from '../policy/call/call-request.ts';
import type { CallQuestion } from '../policy/call/call-state.ts';
import { createDraft } from '../policy/dispatch/draft-state.ts';
import { NO_WORKFLOW } from '../store/call/tool-calls.ts';
import type { StoredCall } from '../store/call/tool-calls.ts';
import { getErrorCode } from '../store/database/unavailable.ts';
import { toCallState } from './call.ts';
import type { Call } from './call.ts';
import { buildCallUpdate, createCaller } from './change.ts';
import type { Changed } from './change.ts';
import { hidesLostClaim } from './claim.ts';
import type { CallDeps } from './deps.ts';
import type { Ruling } from './ruling.ts';

const UNIQUE_VIOLATION = '23505';
const RESTORED =
  "Not executed: Mandate's database was restored, and this call may have run before. Stop now, and tell the person who runs you.";

// An approval stays usable for at least this long after the deadline of its request.
const USABLE_SECONDS = 86_400;

/** Saves the action that follows `latest`. Its workflow starts only if the call needs people or has to wait. */
export async function createAction(
  call: Call,
  latest: StoredCall | undefined,
  ruling: Ruling,
  deps: CallDeps,
): Promise<CallAnswer | Changed> {
  if (latest !== undefined && (await hidesLostClaim(latest, deps))) return { status: 'stopped', message: RESTORED };
  const before = latest?.state.draft;
  // A change of the rules must not lift the hold of an action that may have happened.
  const restoredFrom = before?.call.isWithdrawn && before.restoredFrom;
  for (let repetition = (before?.call.repetition ?? -1) + 1; ; repetition += 1) {
    const inserted = await insertAction(call, ruling, { repetition, restoredFrom }, deps);
    // Other clients can choose the ids of their requests.
    if (inserted !== 'taken') return inserted;
  }
}

async function insertAction(
  call: Call,
  ruling: Ruling,
  { repetition, restoredFrom }: { readonly repetition: number; readonly restoredFrom: string | undefined },
  { store }: CallDeps,
): Promise<Changed | 'taken'> {
  const id = deriveCallId(call.identity, repetition);
  const caller = { ...createCaller(id), execution: NO_WORKFLOW, given: call.identity };
  const state = { ...toCallState(call, ruling), repetition };
  const created = createDraft(toDispatch(id, call, state.question), caller.nowMs);
  const draft = { ...created, ...omitUndefined({ restoredFrom }), call: state };
  const request = { requestId: id, workflowId: actionWorkflowId(id), createdAtMs: caller.nowMs, draft };
  const update = buildCallUpdate(request, (changing) => {
    changing.recordCreation(ruling.verdict !== 'allow');
    if (ruling.verdict === 'allow') changing.approveWithoutAsking();
  });
  const version = await store.requests
    .upsertRequest<number | 'changed' | 'taken'>(caller, (existing) =>
      existing === undefined ? update : { createCallerAnswer: () => (isCall(existing.state) ? 'changed' : 'taken') },
    )
    .catch((error: unknown) => {
      // PostgreSQL cannot lock a row that does not exist yet, so an equal call may insert it first.
      if (getErrorCode(error) === UNIQUE_VIOLATION) return 'changed' as const;
      throw error;
    });
  return typeof version === 'string' ? version : { ...caller, lastCall: caller.call, version, state: update.state };
}

function toDispatch(draftId: string, { agent, action, sessionId, given }: Call, question: CallQuestion): DispatchInput {
  const { run = codingAgentSessionLedgerRun(sessionId), stage, timeoutSeconds = APPROVAL_TIMEOUT_SECONDS } = question;
  return {
    draftId,
    action,
    agent,
    run,
    requester: question.requester,
    declared: [],
    approval: 'none',
    ...omitUndefined({ stage }),
    ttlSeconds: Number(timeoutSeconds) + USABLE_SECONDS,
    timeoutSeconds: given.timeoutSeconds,
  };
}
