import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openDatabase } from '../../src/store/open.ts';
import { holdOpenWork } from '../../src/store/operations/hold-open-work.ts';
import { prune } from '../../src/worker/retention/prune.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';

const RULES = 'allow: [{ tool: search }, { tool: mail, budget: { max: 10, per: 30d } }]';
const SECRET = 'private-words';

let world: CallWorld;
beforeAll(async () => void (world = await CallWorld.start({ rules: RULES })));
afterAll(() => world.stop());

it('prunes the arguments and the large result of a call, which is still not executed again', async () => {
  const { store, folder } = world.mandate;
  const call = { session: 'pruned', tool: 'search', input: { query: SECRET }, callId: 'one' };
  const attempt = randomUUID();
  const { id = '' } = await world.call({ ...call, attempt });
  await world.report(id, { attempt, outcome: 'happened', result: SECRET.repeat(10_000) });
  const claim = await store.claims.get(id);
  expect(await store.toolCalls.getResult(id)).toContain(SECRET);

  const nowMs = Date.now() + 500 * 86_400_000;
  await prune(store, { dataFolder: folder, retention: {} }, { parts: ['rows'], by: 'olga', isDryRun: false, nowMs });

  expect(await store.toolCalls.getResult(id)).toBeUndefined();
  expect(JSON.stringify(await store.requests.get(id))).not.toContain(SECRET);
  expect(await store.claims.get(id)).toMatchObject({ time: claim?.time, settlement: { outcome: 'completed' } });
  expect(await world.call(call)).toMatchObject({ id, status: 'done' });
});

it('compares the arguments of a pruned call with a key', async () => {
  const { store, folder } = world.mandate;
  const call = { session: 'keyed', tool: 'search', input: { query: SECRET }, key: 'order-7' };
  const attempt = randomUUID();
  const { id = '' } = await world.call({ ...call, attempt });
  await world.report(id, { attempt, outcome: 'happened' });

  const nowMs = Date.now() + 500 * 86_400_000;
  await prune(store, { dataFolder: folder, retention: {} }, { parts: ['rows'], by: 'olga', isDryRun: false, nowMs });

  expect(JSON.stringify(await store.requests.get(id))).not.toContain(SECRET);
  expect(await world.call(call)).toMatchObject({ id, status: 'done' });
  expect(await world.call({ ...call, input: {} })).toMatchObject({ id, status: 'conflict' });
});

it('warns once when a budget is used to 80 %', async () => {
  const counts: number[] = [];
  for (let number = 1; number <= 9; number += 1) {
    await world.call({ session: 'budget', tool: 'mail', input: { number } });
    counts.push((await world.mandate.store.ledger.listEntries({ type: 'limit.near' })).length);
  }

  expect(counts).toEqual([0, 0, 0, 0, 0, 0, 0, 1, 1]);
});

it('runs a call that was open in a restored backup only after a confirmation', async () => {
  const { store, folder } = world.mandate;
  const call = { session: 'held', tool: 'refund', input: {}, callId: 'one', waitSeconds: 0 };
  const { id = '' } = await world.call(call);
  await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
  const database = await openDatabase({ file: join(folder, 'mandate.db') });
  await holdOpenWork(database, new Date().toISOString(), 'olga');
  await database.close();
  for (const orderId of ['1', '2', '3'])
    await store.globalStops.resumeNextStep({ orderId, by: 'ana', reason: 'restored', time: new Date().toISOString() });

  expect(await world.call(call)).toMatchObject({ id, status: 'waiting' });
  expect(await world.client.unknowns()).toMatchObject([{ draftId: id }]);
  expect(await world.client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' })).toMatchObject({
    outcome: 'accepted',
  });
  expect(await world.call(call)).toMatchObject({ id, status: 'run' });
});
