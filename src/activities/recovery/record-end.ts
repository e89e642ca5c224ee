import { ApplicationFailure } from '@temporalio/common';
import { ApprovalRequest, ApprovalResult } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import { requestIdOf, runIdOf, runWorkflowId } from '../../contract/ids.ts';
import { RunContinuation, RunReport } from '../../contract/run/run.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { createEmptyChanges, type RequestState } from '../../policy/approval/request-state.ts';
import { validateRunRequest } from '../../policy/run/admission.ts';
import { createRunRecord, type RunRecord } from '../../policy/run/record.ts';
import { RunLifecycle } from '../../policy/run/run-lifecycle.ts';
import { NO_ANSWER } from '../../store/approval/requests.ts';
import { isRequestClosed } from '../approval/request-change.ts';
import { checkContinuation, inheritEarlierRun, type Continuation } from '../run/continuation.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import { newId } from '../../lib/new-id.ts';
import { rebuildQuestion } from './lost-question.ts';
import { tryRecordingActionEnd } from './record-action.ts';
import type { CompletedWorkflow, RecoveryDeps } from './recovery-deps.ts';
import { readWorkflowStart } from './workflow-history.ts';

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
  return type === 'action' ? tryRecordingActionEnd(completed, deps) : tryRecordingApprovalEnd(completed, deps);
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
    ...(request &&
      rebuildQuestion(
        request,
        startedMs,
        result.allowedBy ? listNamed(request) : result.decisions.map(({ by }) => by),
      )),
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

/** A plan that the rules allowed has no voters to stand in for terms that can't be rebuilt. */
function listNamed({ approvers }: ApprovalRequest): string[] {
  return approvers.map((each) => ('group' in each ? each.group : each.id));
}

async function tryRecordingRunEnd(workflow: CompletedWorkflow, deps: RecoveryDeps): Promise<boolean> {
  const { store } = deps;
  const { workflowId, execution, endedMs } = workflow;
  const runId = runIdOf(workflowId);
  const report = RunReport.parse(workflow.result);
  const existing = await store.runs.get(runId);
  const known: KnownRun | undefined =
    existing === undefined ? await rebuildRun(workflow, report.requester, deps) : { run: existing };
  if (known === undefined) return false;
  // The workflow's result is final, so it applies to any version. Retention recognizes the run by this call.
  const caller = { id: runId, seen: Infinity, call: `restore/${execution}`, nowMs: endedMs };
  await store.runs.upsert(caller, (current) => {
    const changing = new RunLifecycle(current ?? known.run, endedMs, newId);
    if (current === undefined) changing.recordStart(known.continuation);
    changing.restoreEnd(report);
    return { run: changing.run, facts: changing.facts, answer: null };
  });
  return true;
}

interface KnownRun {
  readonly run: RunRecord;
  readonly continuation?: Continuation;
}

/** Returns a lost run as it was when it opened. */
async function rebuildRun(
  workflow: CompletedWorkflow,
  requester: string,
  deps: RecoveryDeps,
): Promise<KnownRun | undefined> {
  const { workflowId, execution, startedMs } = workflow;
  const runId = runIdOf(workflowId);
  // The run checked its proof when it opened, and the proof is no part of its input.
  const { requesterProof: _proof, ...given } = (workflow.input ?? {}) as { readonly requesterProof?: unknown };
  const input = { ...given, requester };
  const continuation = await findLostContinuation(input, deps);
  const admitted = validateRunRequest(continuation?.request ?? input, runId);
  if (!admitted.ok) return undefined;

  const fresh = createRunRecord({ runId, workflowId, execution }, admitted, new Date(startedMs).toISOString());
  if (continuation !== undefined)
    return { run: await inheritEarlierRun(continuation, fresh, deps.store), continuation };
  return { run: workflow.isNamed ? { ...fresh, isNamed: true } : fresh };
}

/** Only the earlier run has the pipeline, and the restore may have lost that run or its end too. */
async function findLostContinuation(input: unknown, deps: RecoveryDeps): Promise<Continuation | undefined> {
  const { data } = RunContinuation.safeParse(input);
  if (data === undefined) return undefined;
  const earlier = await deps.store.runs.get(data.of);
  const workflowId = earlier?.workflowId ?? runWorkflowId(data.of);
  if (
    earlier?.endedAt === undefined &&
    (await describeWorkflow(deps.workflows, workflowId))?.status.name === 'COMPLETED'
  )
    await tryRecordingWorkflowEnd(workflowId, deps);

  return checkContinuation(input, deps.store).catch((error: unknown) => {
    if (error instanceof ApplicationFailure && error.type === 'InvalidInput') return undefined;
    throw error;
  });
}
