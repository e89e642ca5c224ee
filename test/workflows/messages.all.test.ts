import type { WorkflowClient } from '@temporalio/client';
import { expect, expectTypeOf, it } from 'vitest';
import type { RunReport, RunRequest } from '../../src/client.ts';
import type { ActionWorkflow, ApprovalWorkflow, GovernedRunWorkflow } from '../../src/workflows/index.ts';
import { signals, updates } from '../../src/workflows/messages.ts';

it('lists each typed message under its own name', () => {
  for (const [key, { name }] of Object.entries({ ...signals, ...updates })) expect(name).toBe(key);
});

it("doesn't compile misspelled inputs and messages", () => {
  expectTypeOf(async (client: WorkflowClient, { pipeline }: RunRequest) => {
    const where = { taskQueue: 'mandate', workflowId: 'order-17' };
    const run = await client.start<GovernedRunWorkflow>('governedRun', {
      ...where,
      args: [{ pipeline, requester: 'gus' }],
    });
    await client.start<GovernedRunWorkflow>('governedRun', { ...where, args: [{ pipeline, requesterProof: 'proof' }] });
    await run.signal(signals.approve, { by: 'lea', requestId: 'one' });
    await run.signal(signals.pause, 'olga');
    await run.executeUpdate(updates.operate, { args: [{ by: 'olga', order: 'resume' }] });

    // @ts-expect-error The field is `requester`.
    await client.start<GovernedRunWorkflow>('governedRun', { ...where, args: [{ pipeline, requestor: 1 }] });
    // @ts-expect-error The request is missing.
    await client.start<ApprovalWorkflow>('approval', { ...where, args: [{ requester: 'gus' }] });
    // @ts-expect-error The action is missing.
    await client.start<ActionWorkflow>('action', { ...where, args: [{ requester: 'gus' }] });
    // @ts-expect-error The field is `by`.
    await run.signal(signals.approve, { user: 'lea' });
    // @ts-expect-error The field is `requestId`.
    await run.signal(signals.approve, { by: 'lea', request: 'one' });
    // @ts-expect-error The sender is missing.
    await run.signal(signals.reject, { reason: 'no' });
    // @ts-expect-error The verdict is missing.
    await run.executeUpdate(updates.decide, { args: [{ by: 'lea' }] });
    return run.result();
  }).returns.resolves.toEqualTypeOf<RunReport>();
});
