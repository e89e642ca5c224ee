import { ApplicationFailure } from '@temporalio/common';
import { findContinuation } from '../../policy/run/continuation.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { DIFFERENT_START, explainExistingRun, isSameStart } from '../../policy/run/same-start.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { setRequesterFromOptionalProof, type ResolvedRequest } from '../approval/requester.ts';
import { createInvalidRunError } from './invalid-run.ts';
import type { RunDeps } from './judge-run.ts';
import { requireMayStart } from './requester-rights.ts';

type Start = Pick<ActivityCall, 'workflowId' | 'nowMs'>;

/** Fails as InvalidInput unless a start repeats that of a finished run, as a redelivered webhook does. */
export async function requireRepeatedStart(input: unknown, run: RunRecord, call: Start, deps: RunDeps): Promise<void> {
  await requireSameStart(input, run, call, deps);
  if (run.endedAt === undefined) throw createRunExistsError(run, 'It has no report yet.');
}

/** Fails as InvalidInput unless a start asks for exactly this run. */
export async function requireSameStart(input: unknown, run: RunRecord, call: Start, deps: RunDeps): Promise<void> {
  // The workflows `order-17` and `run/order-17` would have the same run ID.
  if (run.workflowId !== call.workflowId) throw createRunExistsError(run, `Its workflow ID is ${run.workflowId}.`);
  const { given, isProven } = await authorizeStart(input, run, call, deps);
  if (run.isRequesterProven && !isProven)
    throw createRunExistsError(run, "Your request doesn't include a proof of identity.");
  if (run.prunedAt !== undefined)
    throw createRunExistsError(
      run,
      "Retention has removed its input, so Mandate can't tell whether yours is the same.",
    );
  const started = await deps.store.ledger.listEntries({ run: run.runId, type: 'run.started' });
  if (!isSameStart(given, run, findContinuation(started))) throw createRunExistsError(run, DIFFERENT_START);
}

async function authorizeStart(input: unknown, run: RunRecord, call: Start, deps: RunDeps): Promise<ResolvedRequest> {
  try {
    const resolved = await setRequesterFromOptionalProof(input, call.workflowId, call.nowMs, deps);
    await requireMayStart(resolved, run.runId, deps);
    return resolved;
  } catch (error) {
    const isRefusal = error instanceof ApplicationFailure && ['InvalidInput', 'NotAllowed'].includes(error.type ?? '');
    throw isRefusal ? createRunExistsError(run, ensureEndPunctuation(error.message)) : error;
  }
}

function createRunExistsError({ runId }: RunRecord, reason: string): Error {
  return createInvalidRunError(explainExistingRun(runId, reason));
}
