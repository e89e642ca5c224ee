import { afterAll, beforeAll, expect, it } from 'vitest';
import { aDispatch, becomes, outcomeOf, reconcile, startDispatch } from '../support/dispatches.ts';
import { aMandate, grantIn, withdraw } from '../support/mandates.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { reset, resetPoints } from '../support/resets.ts';
import { startChildWorker } from '../support/start-child-worker.ts';
import { until } from '../support/until.ts';

let mandate: Mandate;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env, roles: ['worker'] });
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

async function aGrant(agent: string, maxUses: number): Promise<string> {
  const scope = { agents: [agent], targets: [{ url: `${receiver.url}/**` }] };
  return (await grantIn(mandate.store, aMandate({ maxUses }, scope))).id;
}

it('an executor that is killed between its claim and its effect has used the mandate once', async () => {
  const id = await aGrant('killed', 1);
  const victim = await startChildWorker(mandate, { roles: ['executor'], holdAt: 'after the claim' });
  const request = aDispatch(`${receiver.url}/ok`, { agent: 'killed', timeoutSeconds: 1 });
  try {
    const handle = await startDispatch(mandate.client, request);
    await victim.held();

    await victim.kill();
    await mandate.work(['executor']);
    const unknown = await becomes(handle, 'needs_reconciliation');
    await reconcile(handle, 'did_not_happen', { reason: 'the receiver knows nothing of it' });

    expect(unknown).toMatchObject({ mandate: id });
    expect(await handle.result()).toMatchObject({ status: 'completed_with_error', mandate: id });
    expect(receiver.count(request.draftId)).toBe(0);
    expect(await mandate.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
    // The only use is spent, so people are asked about the next draft.
    const next = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, { agent: 'killed' }));
    await until('people being asked', async () => (await outcomeOf(next)).requestId);
    await next.cancel();
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  } finally {
    await victim.kill();
    await mandate.rest(['executor']);
  }
});

it('two executors in two processes never exceed its uses', async () => {
  const id = await aGrant('many', 6);
  const other = await startChildWorker(mandate, { roles: ['executor'] });
  try {
    await mandate.work(['executor']);
    const requests = Array.from({ length: 18 }, () => aDispatch(`${receiver.url}/ok`, { agent: 'many' }));

    const handles = await Promise.all(requests.map((request) => startDispatch(mandate.client, request)));
    await until('all being through or asked about', async () => {
      const states = await Promise.all(handles.map((handle) => outcomeOf(handle)));
      return states.every(({ status, requestId }) => status === 'completed' || requestId !== undefined);
    });

    expect(requests.filter(({ draftId }) => receiver.count(draftId) === 1)).toHaveLength(6);
    expect(await mandate.store.standingApprovals.get(id)).toMatchObject({ uses: 6 });
    const used = await mandate.store.ledger.listEntries({ type: 'mandate.used' });
    expect(used.filter(({ body }) => body['mandate'] === id).map(({ body }) => body['uses'])).toEqual([
      1, 2, 3, 4, 5, 6,
    ]);
    await Promise.all(handles.map((handle) => handle.cancel().catch(() => undefined)));
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  } finally {
    await other.kill();
  }
});

it('an action that is reset uses it once, even if it was withdrawn since', async () => {
  const id = await aGrant('reset', 1);
  await mandate.work(['executor']);
  const request = aDispatch(`${receiver.url}/ok`, { agent: 'reset' });
  const handle = await startDispatch(mandate.client, request);
  const first = await handle.result();
  const { runId } = await handle.describe();

  for (const [at, eventId] of (await resetPoints(handle)).entries()) {
    if (at === 1) await withdraw(mandate.store, id);
    const again = await reset(mandate, handle, runId, eventId);

    expect(await again.result()).toMatchObject({ status: 'completed', receipt: first.receipt, mandate: id });
    expect(receiver.count(request.draftId)).toBe(1);
  }
  expect(await mandate.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
  expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
});
