import type { WorkflowClient } from '@temporalio/client';
import { ApprovalRequest, ApprovalResult } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import { DispatchInput, DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import { requestIdOf, runIdOf } from '../../contract/ids.ts';
import { RunReport } from '../../contract/run/run.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { openApproval } from '../../policy/approval/opening.ts';
import { createEmptyChanges, type RequestChanges, type RequestState } from '../../policy/approval/request-state.ts';
import { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { createDraft, isEndedAfterExecution } from '../../policy/dispatch/draft-state.ts';
import { digestDispatchInput } from '../../policy/dispatch/ttl.ts';
import { readErrorCause } from '../../policy/legacy-sentences.ts';
import { validateRunRequest } from '../../policy/run/admission.ts';
import { createRunRecord } from '../../policy/run/record.ts';
import { RunLifecycle } from '../../policy/run/run-lifecycle.ts';
import { NO_ANSWER } from '../../store/approval/requests.ts';
import type { LimitTerms } from '../../store/dispatch/permits.ts';
import type { Store } from '../../store/open.ts';
import { isRequestClosed } from '../approval/request-change.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import { newId } from '../../lib/new-id.ts';
import { readWorkflowStart, type WorkflowBeginning } from './workflow-history.ts';

export interface RecoveryDeps {
  readonly workflows: WorkflowClient;
  readonly store: Pick<Store, 'agents' | 'requests' | 'runs'>;
  readonly limits: LimitTerms;
}

interface CompletedWorkflow extends WorkflowBeginning {
  readonly workflowId: string;
  readonly result: unknown;
  readonly endedMs: number;
}

/**
 * Records the end of a completed workflow in a restored database. Repeating it changes nothing. Returns false if the
 * workflow's history contains too little.
 */
export async function tryRecordingWorkflowEnd(
  workflowId: string,
  deps: RecoveryDeps,
  execution?: string,
): Promise<boolean> {
  // Excludes a later workflow with the same id.
  const handle = deps.workflows.getHandle(workflowId, execution, { followRuns: false });
  const result: unknown = await handle.result();
  const described = await describeWorkflow(deps.workflows, workflowId, execution);
  if (described === undefined) return false;
  const { runId, type, closeTime = new Date() } = described;
  const beginning = await readWorkflowStart(deps.workflows, workflowId, runId);
  const completed = { ...beginning, workflowId, result, endedMs: closeTime.getTime() };
  if (type === 'governedRun') return tryRecordingRunEnd(completed, deps);
  return type === 'action' ? recordActionEnd(completed, deps) : tryRecordingApprovalEnd(completed, deps);
}

async function recordActionEnd(workflow: CompletedWorkflow, { store, limits }: RecoveryDeps): Promise<boolean> {
  const { workflowId, execution, startedMs, endedMs } = workflow;
  const outcome = DispatchOutcome.parse(workflow.result);
  const { draftId, kind, agent, status, mandate } = outcome;
  const request = (await store.agents.findAcceptedDispatchRequest(draftId)) ?? workflow.input;
  const parsed = DispatchInput.safeParse(request);
  const input = parsed.data ?? createPlaceholderInput(outcome);
  const time = new Date(endedMs).toISOString();
  const effect = {
    draftId,
    kind,
    target: input.action.target,
    agent,
    time,
    mandate,
    outcome: status === 'completed' ? 'success' : 'failure',
  } as const;
  const identity = { requestId: draftId, workflowId, createdAtMs: startedMs };
  await store.requests.restoreRequestEnd(
    { id: draftId, call: `restore/${execution}`, nowMs: Date.now(), execution, given: digestDispatchInput(input) },
    isEndedAfterExecution(status) ? effect : undefined,
    limits,
    (existing) => {
      const state = existing?.state ?? { ...identity, draft: createDraft(input, startedMs) };
      if (state.draft === undefined || (existing !== undefined && isRequestClosed(state))) return NO_ANSWER;
      const changes = createEmptyChanges();
      const draft = new DraftLifecycle(state.draft, changes);
      if (existing === undefined) draft.recordCreation(startedMs);
      const question = closeQuestion(state, outcome, changes, endedMs);
      draft.restoreEnd(outcome);
      return { ...NO_ANSWER, state: { ...state, ...question, draft: draft.draft }, changes };
    },
  );
  return true;
}

/** Closes the question about a draft that has ended. A rejection by people is restored, so that it binds again. */
function closeQuestion(
  state: RequestState,
  outcome: DispatchOutcome,
  changes: RequestChanges,
  endedMs: number,
): Pick<RequestState, 'question'> {
  const { status, requestId, digest, digests = [digest] } = outcome;
  const cause = readErrorCause(outcome);
  // `rejected_earlier` repeats the rejection of another request, which is restored by itself.
  const isRejected = status === 'rejected' && requestId !== undefined && cause.code === 'rejected';
  const rejections = isRejected ? (cause.rejections ?? []) : [];
  const question = state.question ?? rebuildRejectedQuestion(state, rejections);
  if (question === undefined) return {};
  const asked = new ApprovalLifecycle(state, question, changes);
  if (rejections.length === 0) asked.cancel(endedMs);
  else {
    const endedAt = new Date(endedMs).toISOString();
    const decisions = rejections.map((vote) => ({ ...vote, verdict: 'reject' as const, at: endedAt }));
    asked.restoreEnd(
      { status: 'rejected', action: question.approval.action, digest, digests, decisions, endedAt },
      cause.takenBackBy,
    );
  }
  return { question: asked.question };
}

/** Rebuilds a question that was opened after the backup. Of its terms, only the people who rejected it are known. */
function rebuildRejectedQuestion(
  { draft, createdAtMs }: RequestState,
  rejections: readonly { readonly by: string }[],
): RequestState['question'] {
  if (draft === undefined || rejections.length === 0) return undefined;
  const { action, requester, run, title = action.kind } = draft.request;
  const approvers = [...new Set(rejections.map(({ by }) => by))].map((id) => ({ id }));
  const rule = { requesterMayDecide: true };
  const { data } = ApprovalRequest.safeParse({ title, action, requester, run, approvers, rule });
  return data && rebuildQuestion(data, createdAtMs).question;
}

/** Builds the input of an agent's lost proposal. Its payload is unknown. */
function createPlaceholderInput({ draftId, kind, target = {}, agent, run }: DispatchOutcome): DispatchInput {
  const action = { kind, target, payload: {} };
  return DispatchInput.parse({ draftId, action, agent, run, requester: agent, approval: 'none' });
}

async function tryRecordingApprovalEnd(workflow: CompletedWorkflow, { store, limits }: RecoveryDeps): Promise<boolean> {
  const { workflowId, execution, startedMs } = workflow;
  const result = ApprovalResult.parse(workflow.result);
  const requestId = requestIdOf(workflowId);
  const { data: request } = ApprovalRequest.safeParse(workflow.input);
  const made = {
    requestId,
    workflowId,
    createdAtMs: startedMs,
    ...(request && rebuildQuestion(request, startedMs)),
  };
  let isWritten = true;
  await store.requests.restoreRequestEnd(
    { id: requestId, call: `restore/${execution}`, nowMs: Date.now(), execution, given: digestOf(request ?? null) },
    undefined,
    limits,
    (existing) => {
      const state: RequestState = existing?.state ?? made;
      if (existing !== undefined && isRequestClosed(state)) return NO_ANSWER;
      if (state.question === undefined) {
        isWritten = false;
        return NO_ANSWER;
      }
      const changes = createEmptyChanges();
      const asked = new ApprovalLifecycle(state, state.question, changes);
      asked.restoreEnd(result);
      return { ...NO_ANSWER, state: { ...state, question: asked.question }, changes };
    },
  );
  return isWritten;
}

/** Rebuilds the question. The members that its groups had are unknown. */
function rebuildQuestion(request: ApprovalRequest, startedMs: number): Pick<RequestState, 'question'> {
  const { title, context, priority, run, stage, reminders, requester, rule, timeoutSeconds, onTimeout, action } =
    request;
  const terms = { requester, rule, timeoutSeconds, onTimeout, action };
  const approvers = request.approvers.map((each) =>
    'group' in each ? { id: each.group, groups: [each.group] } : each,
  );
  const opened = openApproval({ ...terms, digest: digestOf(action), approvers }, startedMs);
  if (!opened.ok) return {};
  const subject = { title, context, priority, reminders, ...(run && { run }), ...(stage && { stage }) };
  return { question: { subject, approval: opened.state, remindedAtMs: startedMs, refused: 0 } };
}

async function tryRecordingRunEnd(workflow: CompletedWorkflow, { store }: RecoveryDeps): Promise<boolean> {
  const { workflowId, execution, startedMs, endedMs } = workflow;
  const runId = runIdOf(workflowId);
  const report = RunReport.parse(workflow.result);
  const existing = await store.runs.get(runId);
  // The run checked its proof when it opened, and the proof is no part of its input.
  const { requesterProof: _proof, ...input } = (workflow.input ?? {}) as { readonly requesterProof?: unknown };
  const admitted = validateRunRequest({ ...input, requester: report.requester }, runId);
  const startedAt = new Date(startedMs).toISOString();
  const made = admitted.ok ? createRunRecord({ runId, workflowId, execution }, admitted, startedAt) : undefined;
  const known = existing ?? made;
  if (known === undefined) return false;
  // The workflow's result is final, so it applies to any version. Retention recognizes the run by this call.
  const caller = { id: runId, seen: Infinity, call: `restore/${execution}`, nowMs: endedMs };
  await store.runs.upsert(caller, (current) => {
    const changing = new RunLifecycle(current ?? known, endedMs, newId);
    if (current === undefined) changing.recordStart();
    changing.restoreEnd(report);
    return { run: changing.run, facts: changing.facts, answer: null };
  });
  return true;
}
