import { randomUUID } from 'node:crypto';
import type { Client, WorkflowHandle, WorkflowStartOptions } from '@temporalio/client';
import type { temporal } from '@temporalio/proto';
import { newId } from '../../src/lib/new-id.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import type { approval } from '../../src/workflows/approval.ts';

type Payload = temporal.api.common.v1.IPayload;

/** Terms for ana and ben to decide about a note, requested by gus. */
export function aRequest(overrides: Partial<ApprovalRequestInput> = {}): ApprovalRequestInput {
  return {
    title: 'Send a note',
    requester: 'gus',
    approvers: [{ id: 'ana' }, { id: 'ben' }],
    timeoutSeconds: 3_600,
    action: { kind: 'note', target: { to: 'everybody' }, payload: { text: 'Ship it on Monday.' } },
    ...overrides,
  };
}

/** Starts an approval like any Temporal client. */
export async function ask(
  client: Client,
  overrides: Partial<ApprovalRequestInput> = {},
  options: Partial<
    Pick<WorkflowStartOptions, 'memo' | 'typedSearchAttributes' | 'workflowId' | 'workflowTaskTimeout'>
  > = {},
): Promise<WorkflowHandle<typeof approval>> {
  return client.workflow.start<typeof approval>('approval', {
    taskQueue: 'mandate',
    workflowId: `approval/${newId()}`,
    args: [aRequest(overrides)],
    ...options,
  });
}

/** Decides by update with a reason of the given size. Gives up after the timeout. */
export function decideWith(client: Client, handle: WorkflowHandle, bytes: number, seconds = 5): Promise<unknown> {
  const decision = { by: 'ana', verdict: 'approve', reason: 'x'.repeat(bytes) };
  return client.connection.withDeadline(Date.now() + seconds * 1_000, () =>
    handle.executeUpdate('decide', { args: [decision] }),
  );
}

/** Sends a signal with raw payloads. */
export async function signalRaw(client: Client, workflowId: string, name: string, payloads: Payload[]): Promise<void> {
  await client.workflowService.signalWorkflowExecution({
    namespace: client.options.namespace,
    workflowExecution: { workflowId },
    signalName: name,
    input: { payloads },
    identity: 'somebody',
    requestId: randomUUID(),
  });
}

/** Returns the types of a workflow's events, without their suffix. */
export async function eventsOf(handle: Pick<WorkflowHandle, 'fetchHistory'>): Promise<string[]> {
  const { events } = await handle.fetchHistory();
  return (events ?? []).map((event) => Object.keys(event).find((key) => key.endsWith('EventAttributes')) ?? 'unknown');
}
