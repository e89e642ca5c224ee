import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { signals, updates } from '../../../src/workflows/messages.ts';
import { aRequest, ask, signalRaw } from '../ask.ts';
import { runCronTwice } from '../cron.ts';
import type { Mandate } from '../open-mandate.ts';
import { until } from '../until.ts';
import type { Path } from './path.ts';

type Handle = Awaited<ReturnType<typeof ask>>;

function path(
  overrides: Partial<ApprovalRequestInput>,
  act: (handle: Handle, mandate: Mandate) => Promise<unknown>,
): Path {
  return async ({ mandate }) => {
    const handle = await ask(mandate.client, overrides);
    await until('it is asked', async () => (await mandate.recorded(handle.workflowId)).length > 0);
    await act(handle, mandate);
    await handle.result();
    return [handle];
  };
}

// Covers the ways in which messages reach the workflow. Their content does not matter to it.
export const APPROVALS: Record<string, Path> = {
  'approval-signalled': path({}, (handle) => handle.signal('approve', 'ana')),
  'approval-updated': path({ rule: { quorum: 2 } }, async (handle) => {
    await handle.signal('approve', 'ana');
    await handle.executeUpdate(updates.decide, { args: [{ by: 'ben', verdict: 'approve' }] });
  }),
  'approval-expired': path({ timeoutSeconds: 2, reminders: [0.5] }, () => Promise.resolve()),
  'approval-cancelled': path({}, (handle) => handle.cancel()),
  'approval-superseded': path({}, (handle) => handle.signal(signals.supersede, { by: 'gus', requestId: 'another' })),
  'approval-of-refused-messages': path({}, async (handle, { client }) => {
    await handle.signal('approve', 42);
    await handle.signal('__temporal_x', 'ana');
    await signalRaw(client, handle.workflowId, 'reject', [{ data: new TextEncoder().encode('?') }]);
    await handle.signal('approve', 'ana');
  }),
  'approval-of-whole-messages': path({}, async (handle) => {
    await handle.signal('deny', { by: 'ben' });
    await handle.signal('reject', 'ana', 'too expensive');
  }),
  'approval-decided-early': async ({ mandate }) => {
    await mandate.rest(['worker']);
    const handle = await ask(mandate.client);
    await handle.signal('__temporal_x', 'ana');
    await handle.signal('reject', { by: 'ana', reason: 'no' });
    await handle.signal('approve', 'ben');
    await mandate.work(['worker']);
    await handle.result();
    return [handle];
  },
  'approval-repeated-by-cron': async ({ mandate }) => {
    const options = { workflowId: 'approval/repeated-by-cron', args: [aRequest({ timeoutSeconds: 1 })] };
    const [, second] = await runCronTwice(mandate.client, 'approval', options);
    return [second];
  },
  'approval-continued': async ({ mandate, continuesAt }) => {
    const handle = await ask(mandate.client);
    const { runId } = await handle.describe();
    const current = mandate.client.workflow.getHandle(handle.workflowId);
    for (let sent = 0; sent <= continuesAt; sent++) await current.signal('approve', sent);
    await until('a new history', async () => (await current.describe()).runId !== runId);
    await current.signal('approve', 'ana');
    await current.result();
    return [
      { workflowId: handle.workflowId, runId },
      { workflowId: handle.workflowId, runId: (await current.describe()).runId },
    ];
  },
};
