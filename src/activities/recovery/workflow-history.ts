import type { WorkflowClient } from '@temporalio/client';
import type { Payload } from '@temporalio/common';
import type { RunProgress } from '../../contract/run/run-progress.ts';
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
export interface WorkflowBeginning extends RecordedBy, Pick<RunProgress, 'continuedInput'> {
  /** For a run that was started by name, the request with the pipeline that the name stood for. */
  readonly input: unknown;
  readonly isNamed?: true;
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
  const payloads = await readOpeningPayloads(workflows, workflowId, runId);
  return decodeStart(workflows, payloads, await decodeOpening(workflows, payloads.result));
}

/** Returns undefined unless this ledger's database opened the workflow, because any other input may be unreadable. */
export async function readStartRecordedBy(
  ledger: string,
  workflows: WorkflowClient,
  workflowId: string,
  runId: string,
): Promise<WorkflowBeginning | undefined> {
  const payloads = await readOpeningPayloads(workflows, workflowId, runId);
  const opening = await decodeOpening(workflows, payloads.result);
  return opening.ledger === ledger ? decodeStart(workflows, payloads, opening) : undefined;
}

async function decodeStart(
  workflows: WorkflowClient,
  { input, startedMs, execution }: OpeningPayloads,
  { ledger, expandedInput, continuedInput }: Opening,
): Promise<WorkflowBeginning> {
  return {
    startedMs,
    execution,
    input: expandedInput ?? omitNullFields(await readPayload(workflows, input)),
    ...omitUndefined({ ledger, continuedInput }),
    ...(expandedInput !== undefined && { isNamed: true }),
  };
}

/** Reads only what a worker wrote, because a client may have sent the input in any encoding. */
export async function readRecordedBy(
  workflows: WorkflowClient,
  workflowId: string,
  runId: string,
): Promise<RecordedBy> {
  const { ledger } = await decodeOpening(workflows, (await readOpeningPayloads(workflows, workflowId, runId)).result);
  return omitUndefined({ ledger });
}

type Opening = RecordedBy & Pick<RunProgress, 'expandedInput' | 'continuedInput'>;

async function decodeOpening(workflows: WorkflowClient, result: Payload | undefined): Promise<Opening> {
  return (await readPayload(workflows, result)) ?? {};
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
