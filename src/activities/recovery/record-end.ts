import { ApprovalRequest, ApprovalResult } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import { requestIdOf, runIdOf } from '../../contract/ids.ts';
import { RunReport } from '../../contract/run/run.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { createEmptyChanges, type RequestState } from '../../policy/approval/request-state.ts';
import { addStageCode } from '../../policy/old-data/add-codes.ts';
import { RunLifecycle } from '../../policy/run/run-lifecycle.ts';
import { NO_ANSWER } from '../../store/approval/requests.ts';
import { isRequestClosed } from '../approval/request-change.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import { newId } from '../../lib/new-id.ts';
import { fillFromCopy } from './long-plan-copy.ts';
import { rebuildQuestion } from './lost-question.ts';
import { rebuildRun } from './lost-run.ts';
import { tryRecordingActionEnd } from './record-action.ts';
import type { CompletedWorkflow, RecoveryDeps } from './recovery-deps.ts';
import { readWorkflowStart } from './workflow-history.ts';
import { readCheckedResult, RefusedResult } from '../../lib/payload-guard.ts';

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
  let result: unknown;
  try {
    result = await readCheckedResult(handle, execution);
  } catch (error) {
    if (error instanceof RefusedResult) return false;
    throw error;
  }
  const described = await describeWorkflow(deps.workflows, workflowId, execution);
  if (described === undefined) return false;
  const { runId, type, closeTime = new Date() } = described;
  const beginning = await readWorkflowStart(deps.workflows, workflowId, runId);
  const completed = { ...beginning, workflowId, result, endedMs: closeTime.getTime() };
  if (type === 'governedRun') return tryRecordingRunEnd(completed, deps);
  if (type !== 'action') {
    const whole = await fillFromCopy(completed, runId, deps.workflows);
    return whole !== undefined && tryRecordingApprovalEnd(whole, deps);
  }
  const isRecorded = await tryRecordingActionEnd(completed, deps);
  await deps.store.corrections.correctRecovered(requestIdOf(workflowId));
  return isRecorded;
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
  const { runs } = deps.store;
  const { workflowId, execution, endedMs } = workflow;
  const runId = runIdOf(workflowId);
  const report = RunReport.parse(workflow.result);
  const known = (await runs.get(runId)) ?? (await rebuildRun(workflow, report, deps));
  if (known === undefined) return false;
  // The workflow's result is final, so it applies to any version. Retention recognizes the run by this call.
  const caller = { id: runId, seen: Infinity, call: `restore/${execution}`, nowMs: endedMs };
  await runs.upsert(caller, (current = known) => {
    const changing = new RunLifecycle(current, endedMs, newId);
    changing.restoreEnd({ ...report, stages: report.stages.map(addStageCode) });
    return { run: changing.run, facts: changing.facts, answer: null };
  });
  return true;
}
