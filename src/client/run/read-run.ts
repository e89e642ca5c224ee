import { setTimeout as sleep } from 'node:timers/promises';
import { WorkflowFailedError, WorkflowNotFoundError, type Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import type { RunReport, RunView } from '../../contract/run/run.ts';
import { MandateError } from '../error.ts';
import { readRecords, readThrough } from '../read-from-worker.ts';
import { createReader, unknownRun } from '../reader.ts';
import { explainQueuedRun } from './await-opening.ts';
import { findRunWorkflow, findRunWorkflowId } from './find-workflow.ts';
import { readCheckedResult } from '../../lib/payload-guard.ts';

// A running worker opens a new run within moments.
const OPENED_WITHIN_MS = 5_000;
const LOOK_AGAIN_MS = 50;
// Asking the workflow earlier would delay the start of the run.
const MOSTLY_OPENED_WITHIN_MS = 250;

/**
 * Returns the status of a run, and waits for one that was just started. Throws `UnknownRun`, `NoWorker`, or
 * `RunFailed` if the run was refused.
 */
export async function waitForRunView(client: Client, runId: string): Promise<RunView> {
  let hasEnded = false;
  for (const beganAt = Date.now(); ; await sleep(LOOK_AGAIN_MS)) {
    const view = await readRecords(client, 'readRun', { runId });
    if (view !== null) return view;
    const waitedMs = Date.now() - beganAt;
    if (waitedMs < MOSTLY_OPENED_WITHIN_MS) continue;
    const status = (await findRunWorkflow(client, runId))?.status;
    if (status === undefined) throw unknownRun(runId);
    // A refused run is not in the database; its workflow has the reason.
    if (status.name === 'FAILED') await waitForReport(client, runId);
    if (status.name === 'RUNNING' && waitedMs < OPENED_WITHIN_MS) continue;
    if (status.name === 'RUNNING') throw new MandateError('NoWorker', explainQueuedRun(runId));
    if (hasEnded) {
      throw new MandateError(
        'RunFailed',
        `Run ${runId} isn't in the database, and its workflow is ${status.name.toLowerCase()}. Either it never started, or a restore has lost it. After a restore, check what it did before you run the job again.`,
      );
    }
    // The run may have been opened and ended since it was read.
    hasEnded = true;
  }
}

/** Waits for the end of a run and returns its report. Throws `UnknownRun`, or `RunFailed` if the run has no report. */
export async function waitForReport(client: Client, runId: string): Promise<RunReport> {
  try {
    return (await readCheckedResult(client.workflow.getHandle(await findRunWorkflowId(client, runId)))) as RunReport;
  } catch (error) {
    // Temporal deletes ended workflows after the retention of the namespace. The ledger keeps their reports.
    if (error instanceof WorkflowNotFoundError) return createReader(readThrough(client)).report(runId);
    if (!(error instanceof WorkflowFailedError)) throw error;
    // A client may have started the id of an ended run again, which was refused.
    const isRefused = error.cause instanceof ApplicationFailure && error.cause.type === 'InvalidInput';
    const earlier = isRefused ? await readRecords(client, 'readReport', { runId }).catch(() => null) : null;
    if (earlier !== null && earlier.endedAt !== '') return earlier;
    throw new MandateError('RunFailed', error.cause?.message ?? error.message, { cause: error });
  }
}

/** Throws `UnknownRun` if a call failed because the run's workflow does not exist. */
export async function rejectUnknownRun<T>(runId: string, call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (cause) {
    if (!(cause instanceof WorkflowNotFoundError)) throw cause;
    throw unknownRun(runId, { cause });
  }
}
