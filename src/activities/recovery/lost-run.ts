import { isGrpcServiceError, type WorkflowClient } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { runIdOf } from '../../contract/ids.ts';
import type { RunReport } from '../../contract/run/run.ts';
import { newId } from '../../lib/new-id.ts';
import { validateRunRequest } from '../../policy/run/admission.ts';
import { createRunRecord, type RunRecord } from '../../policy/run/record.ts';
import { RunLifecycle } from '../../policy/run/run-lifecycle.ts';
import { OutputChecksumMismatch } from '../../store/run/outputs.ts';
import { inheritEarlierRun, recoverContinuation, type Continuation } from '../run/continuation.ts';
import type { CompletedWorkflow, RecoveryDeps } from './recovery-deps.ts';
import { readWorkflowStart, type WorkflowBeginning } from './workflow-history.ts';

// The gRPC status code.
const NOT_FOUND = 5;

interface Opening {
  readonly run: RunRecord;
  readonly continuation: Continuation | undefined;
}

/** Records the start of a run that a restore has lost. Returns undefined if too little is left of it. */
export async function rebuildRun(
  workflow: CompletedWorkflow,
  { requester, approvals, questions = [] }: RunReport,
  deps: RecoveryDeps,
): Promise<RunRecord | undefined> {
  const opening = await readOpening(workflow, requester, deps).catch((error: unknown) => {
    // One such run must not keep an operator from accepting the others.
    if (isUnrecoverable(error)) return undefined;
    throw error;
  });
  if (opening === undefined) return undefined;

  const nowMs = Date.parse(opening.run.startedAt);
  const continues = opening.continuation?.of;
  const caller = { id: opening.run.runId, seen: 0, call: `restore-start/${workflow.execution}`, nowMs, continues };
  const recoveredRequests = [...approvals, ...questions].map(({ requestId }) => requestId);
  const { run } = await deps.store.runs.upsert({ ...caller, recoveredRequests }, () => {
    const changing = new RunLifecycle(opening.run, nowMs, newId);
    changing.recordStart(opening.continuation);
    return { run: changing.run, facts: changing.facts, answer: null };
  });
  return run;
}

async function readOpening(
  workflow: CompletedWorkflow,
  requester: string,
  { workflows, store }: RecoveryDeps,
): Promise<Opening | undefined> {
  const { workflowId, execution } = workflow;
  const runId = runIdOf(workflowId);
  const first = await readFirstExecution(workflow, workflows);
  // The run checked its proof when it opened, and the proof is no part of its input.
  const { requesterProof: _proof, ...given } = (first.input ?? {}) as { readonly requesterProof?: unknown };
  const input = { ...given, requester };
  // A continuation needs its earlier run, which ended first, and is therefore recovered first.
  const continuation = await recoverContinuation(input, first.continuedInput, store);
  const admitted = validateRunRequest(continuation?.request ?? input, runId);
  if (!admitted.ok) return undefined;

  const fresh = createRunRecord({ runId, workflowId, execution }, admitted, new Date(first.startedMs).toISOString());
  const made = continuation === undefined ? fresh : await inheritEarlierRun(continuation, fresh, store);
  return { run: first.isNamed ? { ...made, isNamed: true } : made, continuation };
}

/** A run that has continued as new has no input. */
async function readFirstExecution(last: CompletedWorkflow, workflows: WorkflowClient): Promise<WorkflowBeginning> {
  return last.input ? last : readWorkflowStart(workflows, last.workflowId, last.execution);
}

/** The earlier run is missing or damaged, or Temporal has deleted the first execution. */
function isUnrecoverable(error: unknown): boolean {
  if (error instanceof ApplicationFailure) return error.type === 'InvalidInput';
  const code: number | undefined = isGrpcServiceError(error) ? error.code : undefined;
  return code === NOT_FOUND || error instanceof OutputChecksumMismatch;
}
