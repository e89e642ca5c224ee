import { randomBytes } from 'node:crypto';
import { Client, type WorkflowHandle } from '@temporalio/client';
import { newId } from '../../src/lib/new-id.ts';
import type { DispatchOutcome, DispatchRequest, ReconcileAnswer } from '../../src/contract/dispatch/dispatch.ts';
import { createMandate } from '../../src/client.ts';
import type { action } from '../../src/workflows/action.ts';
import { updates } from '../../src/workflows/messages.ts';
import { until } from './until.ts';

/** A draft that ana must approve: a note to a webhook. */
export function aDispatch(url: string, overrides: Partial<DispatchRequest> = {}): DispatchRequest {
  return {
    draftId: newId(),
    action: { kind: 'webhook', target: { url }, payload: { body: { text: 'Ship it on Monday.' } } },
    agent: 'agent-1',
    run: `run-${randomBytes(6).toString('hex')}`,
    requester: 'gus',
    approval: { approvers: [{ id: 'ana' }] },
    timeoutSeconds: 60,
    ...overrides,
  };
}

export type DispatchHandle = WorkflowHandle<typeof action>;

/** Starts an action like any Temporal client. */
export function startDispatch(
  client: Client,
  request: DispatchRequest,
  workflowId = `action/${request.draftId}`,
): Promise<DispatchHandle> {
  return client.workflow.start<typeof action>('action', { taskQueue: 'mandate', workflowId, args: [request] });
}

/** Returns the status of the draft. */
export function outcomeOf(handle: DispatchHandle): Promise<DispatchOutcome> {
  return createMandate(clientOf(handle)).draft(handle.workflowId.slice('action/'.length));
}

/** Waits until people are asked about a draft, and returns the request's id. */
export function requestOf(handle: DispatchHandle): Promise<string> {
  return until('a request', async () => (await outcomeOf(handle)).requestId);
}

/** Signals that arrive before the request is open are kept. */
export async function approve(_client: Client, handle: DispatchHandle, by = 'ana'): Promise<void> {
  await handle.signal('approve', by);
}

/** Starts an action and approves it. */
export async function dispatchApproved(client: Client, request: DispatchRequest): Promise<DispatchHandle> {
  const handle = await startDispatch(client, request);
  await approve(client, handle);
  return handle;
}

export function becomes(
  handle: DispatchHandle,
  status: DispatchOutcome['status'],
  seconds?: number,
): Promise<DispatchOutcome> {
  return until(
    `the draft being ${status}`,
    async () => {
      const outcome = await outcomeOf(handle);
      return outcome.status === status && outcome;
    },
    seconds,
  );
}

function clientOf({ client }: DispatchHandle): Client {
  return new Client({ connection: client.connection, namespace: client.options.namespace });
}

export function reconcile(handle: DispatchHandle, outcome: string, more: object = {}): Promise<ReconcileAnswer> {
  return handle.executeUpdate<ReconcileAnswer, [object]>(updates.reconcile.name, {
    args: [{ by: 'olga', outcome, ...(outcome === 'happened' ? { url: 'https://example.com/seen' } : {}), ...more }],
  });
}
