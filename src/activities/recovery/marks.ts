import { isGrpcServiceError, type WorkflowClient } from '@temporalio/client';
import { z } from 'zod';
import { CALLS_QUEUE, MARKS_WORKFLOW } from '../../contract/ids.ts';
import { readPayload } from '../../lib/read-payload.ts';

// Data that was restored looks like data that is current. So Mandate leaves marks in Temporal, as signals to a workflow
// that no worker executes. A server that has run without a restart since the last mark cannot have been restored.

const MarkContent = z.object({
  /** The hash of the first ledger entry of the database that has made the mark. Empty for a new database. */
  origin: z.string(),
  /** Since when this Temporal server has seen everything that Mandate did. */
  knownSince: z.string(),
  /** Since when it also has copies of restrictions. Missing in the marks of earlier releases. */
  copiedSince: z.string().optional(),
});
type MarkContent = z.infer<typeof MarkContent>;

export interface Mark extends MarkContent {
  /** By the clock of the server. */
  readonly time: string;
  readonly range: bigint;
}

// The server numbers events from ranges of this size, and takes a new range after each start.
const RANGE_BITS = 20n;
// Keeps the history far below Temporal's limits.
const MARKS_FOR = '1 day';
const LAST_EVENTS = 50;
// The gRPC status code.
const NOT_FOUND = 5;

export function writeMark(workflows: WorkflowClient, content: MarkContent): Promise<void> {
  return signal(workflows, 'mark', [content]);
}

/** Returns the last mark, or undefined if there is none that this process can read. */
export async function readMark(workflows: WorkflowClient): Promise<Mark | undefined> {
  const last = await readSignal(workflows, 'mark');
  // Its payload key may have been retired.
  const { data } = MarkContent.safeParse(await readPayload(workflows, last?.payload).catch(() => undefined));
  return last && data && { ...data, time: last.time, range: last.range };
}

/** Returns whether the server has run without a restart since a mark. */
export async function hasRunSince(workflows: WorkflowClient, { range }: Mark): Promise<boolean> {
  await signal(workflows, 'probe', []);
  return (await readSignal(workflows, 'probe'))?.range === range;
}

async function signal(workflows: WorkflowClient, name: string, signalArgs: unknown[]): Promise<void> {
  await workflows.signalWithStart(MARKS_WORKFLOW, {
    workflowId: MARKS_WORKFLOW,
    taskQueue: CALLS_QUEUE,
    workflowExecutionTimeout: MARKS_FOR,
    staticSummary: 'shows after a restore whether this server is current; needs no worker',
    signal: name,
    signalArgs,
  });
}

async function readSignal({ workflowService, options }: WorkflowClient, name: string) {
  const request = { namespace: options.namespace, execution: { workflowId: MARKS_WORKFLOW } };
  const response = await workflowService
    .getWorkflowExecutionHistoryReverse({ ...request, maximumPageSize: LAST_EVENTS })
    .catch((error: unknown) => {
      const code: number | undefined = isGrpcServiceError(error) ? error.code : undefined;
      if (code !== NOT_FOUND) throw error;
    });
  const event = response?.history?.events?.find(
    (each) => each.workflowExecutionSignaledEventAttributes?.signalName === name,
  );
  if (!event?.taskId) return undefined;
  const { seconds = 0, nanos = 0 } = event.eventTime ?? {};
  return {
    payload: event.workflowExecutionSignaledEventAttributes?.input?.payloads?.[0],
    time: new Date(Number(seconds) * 1_000 + Number(nanos) / 1e6).toISOString(),
    range: BigInt(event.taskId.toString()) >> RANGE_BITS,
  };
}
