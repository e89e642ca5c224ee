import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { findClosedPort } from '../../support/closing-server.ts';
import { aDispatch, becomes, dispatchApproved, reconcile, type DispatchHandle } from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { DRAFT_KEYS, startExecutor, type ChildExecutor } from '../../support/start-executor.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let executor: ChildExecutor;
let receiver: Receiver;
let handle: DispatchHandle;
let id: string;

/** Leaves an executor in the delay after a refused connection. A retry would reach the receiver. */
beforeEach(async () => {
  const [port, key] = [await findClosedPort(), randomBytes(32)];
  const url = `http://127.0.0.1:${port}`;
  const env = { MANDATE_WEBHOOK_URLS: url, MANDATE_WEBHOOK_SECRET: `whsec_${key.toString('base64')}` };
  mandate = await startMandate({ roles: ['worker'], env: { ...env, ...DRAFT_KEYS } });
  executor = await startExecutor(mandate, env);
  const request = aDispatch(`${url}/ok`, { timeoutSeconds: 600 });
  id = request.draftId;
  handle = await dispatchApproved(mandate.client, request);
  const { calls } = mandate.store;
  await until('a failed attempt', async () => (await calls.listLatestChronologically({ subject: id, limit: 1 }))[0]);
  executor.kill('SIGSTOP');
  receiver = await startReceiver(port, key);
});
afterEach(async () => {
  executor.kill('SIGKILL');
  await executor.ended();
  await mandate.stop();
  await receiver.close();
});

describe('an executor between two attempts', () => {
  it('ends the action with its failure when it shuts down', async () => {
    executor.kill('SIGTERM');
    executor.kill('SIGCONT');

    expect(await handle.result()).toMatchObject({
      status: 'completed_with_error',
      error: expect.stringMatching(/shutting down.*ECONNREFUSED/),
    });
    expect(await executor.ended()).toMatchObject({ exitCode: 0 });
    expect(receiver.count(id)).toBe(0);
  });

  it('leaves an unknown outcome when it is killed, which no other executor retries', async () => {
    executor.kill('SIGKILL');
    await mandate.work(['executor']);

    await becomes(handle, 'needs_reconciliation');

    expect(receiver.count(id)).toBe(0);
  });

  it('sends nothing when it wakes up after an operator has reconciled the action', async () => {
    await mandate.work(['executor']);
    await becomes(handle, 'needs_reconciliation');
    await reconcile(handle, 'did_not_happen');

    executor.kill('SIGCONT');

    const query = { type: 'effect.late_truth' } as const;
    const late = await until('its report', async () => (await mandate.store.ledger.listEntries(query))[0]);
    expect(late.body).toMatchObject({ status: 'completed_with_error' });
    expect(receiver.count(id)).toBe(0);
  });
});
