import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import {
  aDispatch,
  becomes,
  dispatchApproved,
  reconcile,
  startDispatch,
  type DispatchHandle,
} from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { DRAFT_KEYS, startExecutor, type ChildExecutor } from '../../support/start-executor.ts';
import { until } from '../../support/until.ts';

let receiver: Receiver;
let mandate: Mandate;
let executor: ChildExecutor;
beforeEach(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ roles: ['worker'], env: { ...receiver.env, ...DRAFT_KEYS } });
  executor = await startExecutor(mandate, receiver.env);
});
afterEach(async () => {
  executor.kill('SIGKILL');
  await executor.ended();
  receiver.release();
  await mandate.stop();
  await receiver.close();
});

/** No approval is needed. */
const ALONE = { approval: 'none' } as const;

function startMany(count: number, request: () => DispatchRequest): Promise<DispatchHandle[]> {
  return Promise.all(Array.from({ length: count }, () => startDispatch(mandate.client, request())));
}

describe('an executor that is given bad drafts', () => {
  it('refuses or settles each of them, and carries out the good one among them', async () => {
    const comment = { kind: 'github_comment', target: { repo: 'a/b', issue: 1 }, payload: { body: 'Hello' } };
    const [powerless, hanging, broken] = await Promise.all([
      startMany(16, () => aDispatch('', { ...ALONE, action: comment })),
      startMany(10, () => aDispatch(`${receiver.url}/hang`, { ...ALONE, timeoutSeconds: 3_600 })),
      startMany(7, () => aDispatch(`${receiver.url}/cut`, ALONE)),
    ]);
    const good = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, ALONE));

    expect(await good.result()).toMatchObject({ status: 'completed' });
    for (const handle of powerless) {
      expect(await handle.result()).toMatchObject({ status: 'verify_failed' });
    }
    for (const handle of broken) await becomes(handle, 'needs_reconciliation');
    await until('the start of the hanging effects', () =>
      hanging.every(({ workflowId }) => receiver.count(workflowId.slice('action/'.length)) === 1),
    );
    const { alive } = await mandate.store.executors.readStatus(new Date().toISOString());
    expect(alive).toMatchObject([{ pid: executor.pid }]);
  });
});

describe('an executor that is told to end', () => {
  it('finishes its effect and starts no other, which the next executor does', async () => {
    const begun = aDispatch(`${receiver.url}/hold`, { timeoutSeconds: 1_000 });
    const holding = await dispatchApproved(mandate.client, begun);
    await until('the delivery', () => receiver.count(begun.draftId) === 1);

    executor.kill('SIGTERM');
    await executor.says(/SIGTERM: waiting for running work/);
    const later = aDispatch(`${receiver.url}/ok`);
    const waiting = await dispatchApproved(mandate.client, later);
    await until('the draft to be approved', async () => (await mandate.recorded(later.run)).includes('approval.ended'));
    receiver.release();
    const { exitCode } = await executor.ended();

    expect(exitCode).toBe(0);
    expect(await holding.result()).toMatchObject({ status: 'completed' });
    expect(receiver.count(later.draftId)).toBe(0);
    expect(await mandate.recorded(later.run)).not.toContain('effect.claimed');
    expect(await mandate.store.executors.readStatus(new Date().toISOString())).toMatchObject({
      alive: [],
      counters: { executed: 1, deferred: 1 },
    });
    await mandate.work(['executor']);
    expect(await waiting.result()).toMatchObject({ status: 'completed' });
    expect([begun, later].map(({ draftId }) => receiver.count(draftId))).toEqual([1, 1]);
  });

  it('ends at once on a second signal, and leaves unknown outcomes', async () => {
    const begun = aDispatch(`${receiver.url}/hold`, { timeoutSeconds: 1_000 });
    const handle = await dispatchApproved(mandate.client, begun);
    await until('the delivery', () => receiver.count(begun.draftId) === 1);

    executor.kill('SIGTERM');
    await executor.says(/SIGTERM: waiting for running work/);
    executor.kill('SIGTERM');
    const { exitCode } = await executor.ended();
    await mandate.work(['executor']);
    await becomes(handle, 'needs_reconciliation');
    await reconcile(handle, 'happened');

    expect(exitCode).toBe(143);
    expect(await handle.result()).toMatchObject({ status: 'completed', receipt: { settledBy: 'olga' } });
    expect(receiver.count(begun.draftId)).toBe(1);
  });
});
