import type { WorkflowClient } from '@temporalio/client';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { readPayload } from '../../lib/read-payload.ts';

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
  const { ledger } = ((await readPayload(workflows, opened?.result?.payloads?.[0])) ?? {}) as RecordedBy;
  return {
    input: await readPayload(workflows, started?.input?.payloads?.[0]),
    startedMs: Number(events[0]?.eventTime?.seconds ?? 0) * 1_000,
    execution: started?.firstExecutionRunId ?? runId,
    ...omitUndefined({ ledger }),
  };
}
