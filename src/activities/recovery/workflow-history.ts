import type { WorkflowClient } from '@temporalio/client';
import type { Payload } from '@temporalio/common';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { readPayload } from '../../lib/read-payload.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';

/**
 * Data from the first activity in a workflow's history. It identifies the database, since several may share a
 * namespace.
 */
export interface RecordedBy {
  /** The hash of the first ledger entry, which a database shares with its backups. Missing in earlier releases. */
  readonly ledger?: string;
}

/** The start of a workflow, read from its history. */
export interface WorkflowBeginning extends RecordedBy {
  readonly input: unknown;
  readonly startedMs: number;
  /** The id of the first execution. */
  readonly execution: string;
}

// The first activity has completed by then.
const FIRST_EVENTS = 20;

export async function readWorkflowStart(
  workflows: WorkflowClient,
  workflowId: string,
  runId: string,
): Promise<WorkflowBeginning> {
  const { input, result, ...start } = await readOpeningPayloads(workflows, workflowId, runId);
  return {
    ...start,
    input: omitNullFields(await readPayload(workflows, input)),
    ...(await decodeRecordedBy(workflows, result)),
  };
}

/** Reads only what a worker wrote, because a client may have sent the input in any encoding. */
export async function readRecordedBy(
  workflows: WorkflowClient,
  workflowId: string,
  runId: string,
): Promise<RecordedBy> {
  return decodeRecordedBy(workflows, (await readOpeningPayloads(workflows, workflowId, runId)).result);
}

async function decodeRecordedBy(workflows: WorkflowClient, result: Payload | undefined): Promise<RecordedBy> {
  const { ledger } = ((await readPayload(workflows, result)) ?? {}) as RecordedBy;
  return omitUndefined({ ledger });
}

interface OpeningPayloads extends Pick<WorkflowBeginning, 'startedMs' | 'execution'> {
  readonly input: Payload | undefined;
  /** The result of the first activity. */
  readonly result: Payload | undefined;
}

/** Returns the start of a workflow without decoding it. */
export async function readOpeningPayloads(
  workflows: WorkflowClient,
  workflowId: string,
  runId: string,
): Promise<OpeningPayloads> {
  const { history } = await workflows.workflowService.getWorkflowExecutionHistory({
    namespace: workflows.options.namespace,
    execution: { workflowId, runId },
    maximumPageSize: FIRST_EVENTS,
  });
  const events = history?.events ?? [];
  const started = events[0]?.workflowExecutionStartedEventAttributes;
  const opened = events.find(
    (event) => event.activityTaskCompletedEventAttributes,
  )?.activityTaskCompletedEventAttributes;
  return {
    input: started?.input?.payloads?.[0],
    result: opened?.result?.payloads?.[0],
    startedMs: Number(events[0]?.eventTime?.seconds ?? 0) * 1_000,
    execution: started?.firstExecutionRunId ?? runId,
  };
}
