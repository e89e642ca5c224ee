import { APPROVAL_TIMEOUT_SECONDS } from '../../contract/approval/terms.ts';
import type { CallAnswer } from '../../contract/call/call.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { actionWorkflowId, codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { deriveCallId, findChanges } from '../../policy/call/call-request.ts';
import type { CallQuestion } from '../../policy/call/call-state.ts';
import { createDraft } from '../../policy/dispatch/draft-state.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import { checkPredecessor } from '../../store/call/successors.ts';
import { NO_WORKFLOW, type StoredCall } from '../../store/call/tool-calls.ts';
import { toCallState, withEdits, type Call } from './call.ts';
import { buildCallUpdate, yieldToDuplicate, type Changed } from './change.ts';
import { hidesLostClaim } from './claim.ts';
import type { CallDeps } from './deps.ts';
import { describeSuccession, inherit, resolveIdClash, type Predecessors } from './inherit.ts';
import { listCreationRecords } from './log.ts';
import { saveForPollers } from './save-later.ts';
import type { CallStep } from './step.ts';
import type { Ruling } from './ruling.ts';

const RESTORED =
  "Outcome unknown: Mandate's database was restored, and this call may have run before. It was not done again. Stop now, and tell the person who runs you.";

// An approval stays usable for at least this long after the deadline of its request.
const USABLE_SECONDS = 86_400;

/**
 * Creates the action that follows `latest`. Its workflow starts only if the call needs people or has to wait. With
 * `isSavedLater`, its claim saves it, which spares a transaction.
 */
export async function createAction(
  given: Call,
  { latest, sessionApproval, ruling, edits, replaced, isSavedLater }: Extract<CallStep, { do: 'create' }>,
  deps: CallDeps,
): Promise<CallAnswer | Changed> {
  const ended = replaced?.state.requestId === latest?.state.requestId ? [latest] : [latest, replaced];
  for (const each of ended)
    if (each !== undefined && (await hidesLostClaim(each, deps))) return { status: 'stopped', message: RESTORED };
  const before = latest?.state;
  const call = edits === undefined ? given : withEdits(given, edits);
  for (let repetition = (before?.draft.call.repetition ?? -1) + 1; ; repetition += 1) {
    const action = buildAction(call, ruling, repetition, { before, replaced: replaced?.state, sessionApproval });
    const inserted = isSavedLater ? action : await insertAction(call, action, deps);
    // Other clients can choose the ids of their requests.
    if (inserted !== 'taken') return inserted;
  }
}

function buildAction(call: Call, ruling: Ruling, repetition: number, earlier: Predecessors): Required<StoredCall> {
  const id = deriveCallId(call.identity, repetition);
  const place = { repetition, ...describeSuccession(earlier.replaced) };
  const nowMs = Date.now();
  const state = { ...toCallState(call, ruling), ...place, edits: findChanges(call.given.input, call.action.payload) };
  const created = createDraft(toDispatch(id, call, state.question), nowMs);
  const draft = { ...created, call: state };
  const request = inherit(
    { requestId: id, workflowId: actionWorkflowId(id), createdAtMs: nowMs, draft },
    earlier,
    call,
  );
  const approvedIn = request.question?.approvedIn;
  const update = buildCallUpdate(request, (changing) => {
    changing.recordCreation(nowMs, ruling.verdict !== 'allow', approvedIn);
    if (ruling.verdict === 'allow' && approvedIn === undefined) changing.approveWithoutAsking();
  });
  update.changes.judged.push(...listCreationRecords(id, call, ruling));
  const opening = { execution: NO_WORKFLOW, given: call.identity };
  return { ...opening, version: 1, lastCall: '', state: update.state, unsaved: update.changes };
}

async function insertAction(
  call: Call,
  { unsaved, ...action }: Required<StoredCall>,
  { store }: CallDeps,
): Promise<Changed | 'taken'> {
  const { state, execution, given } = action;
  const caller = { ...createCaller(state.requestId), execution, given };
  const update = { state, changes: unsaved, saveRelated: saveForPollers(call, state), check: checkPredecessor(state) };
  const version = await store.requests
    .upsertRequest<number | 'changed' | 'taken'>(caller, (existing) =>
      existing === undefined ? { ...update, createCallerAnswer: (saved) => saved } : resolveIdClash(existing, state),
    )
    .catch(yieldToDuplicate);
  return typeof version === 'string' ? version : { ...action, lastCall: caller.call, version };
}

function toDispatch(draftId: string, { agent, action, sessionId, given }: Call, question: CallQuestion): DispatchInput {
  const { run = codingAgentSessionLedgerRun(sessionId), stage, timeoutSeconds = APPROVAL_TIMEOUT_SECONDS } = question;
  const openSeconds = Number(timeoutSeconds);
  const usableSeconds = given.later === true ? Math.max(openSeconds, USABLE_SECONDS) : USABLE_SECONDS;
  return {
    draftId,
    action,
    agent,
    run,
    requester: question.requester,
    declared: [],
    approval: 'none',
    ...omitUndefined({ stage }),
    ttlSeconds: openSeconds + usableSeconds,
    timeoutSeconds: given.timeoutSeconds,
  };
}
