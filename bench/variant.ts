import type { Client } from '@temporalio/client';
import type { DispatchRequest } from '../src/contract/dispatch/dispatch.ts';
import { actionWorkflowId, TASK_QUEUES } from '../src/contract/ids.ts';
import { signals } from '../src/workflows/messages.ts';
import { BARE_TASK_QUEUE, bareApproveSignal, type BareInput } from './bare-messages.ts';

/** One way of carrying out the same gated action: asked for, approved by one person, delivered to the receiver. */
export interface Variant {
  readonly name: 'bare' | 'mandate';
  /** The workflow that stands for the whole action. */
  readonly workflowType: string;
  readonly workflowId: (id: string) => string;
  start(id: string): Promise<unknown>;
  approve(id: string): Promise<void>;
}

export const BODY = { text: 'The figures of the third quarter are out.', to: ['ana', 'ben'] };

export function bareVariant({ workflow }: Client, url: string): Variant {
  const workflowId = (id: string): string => `bare/${id}`;
  return {
    name: 'bare',
    workflowType: 'bare',
    workflowId,
    start: (id) =>
      workflow.start('bare', {
        taskQueue: BARE_TASK_QUEUE,
        workflowId: workflowId(id),
        args: [{ id, url, body: BODY } satisfies BareInput],
      }),
    approve: (id) => workflow.getHandle(workflowId(id)).signal(bareApproveSignal, 'ana'),
  };
}

export function mandateVariant({ workflow }: Client, url: string): Variant {
  return {
    name: 'mandate',
    workflowType: 'action',
    workflowId: actionWorkflowId,
    start: (id) =>
      workflow.start('action', {
        taskQueue: TASK_QUEUES.worker,
        workflowId: actionWorkflowId(id),
        args: [
          {
            draftId: id,
            action: { kind: 'webhook', target: { url }, payload: { body: BODY } },
            agent: 'bench-agent',
            run: `bench-${id}`,
            requester: 'gus',
            approval: { approvers: [{ id: 'ana' }] },
          } satisfies DispatchRequest,
        ],
      }),
    approve: (id) => workflow.getHandle(actionWorkflowId(id)).signal(signals.approve, 'ana'),
  };
}
