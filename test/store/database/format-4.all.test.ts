import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findCall } from '../../../src/integrations/calls/report.ts';
import { startWorkflow } from '../../../src/integrations/calls/workflow.ts';
import { verifyLedger } from '../../../src/policy/verify-ledger.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { adoptRequests } from './adopt-requests.ts';

// Written by version 0.2.0 under these rules: a refund of 200 waits for ana, she has approved 30 in place of 300, and no
// worker has opened the request for 400.
const RECORDED = new URL('./format-4.db.gz', import.meta.url);
const RECORDED_AT = '2026-12-27T09:21:52Z';
const RULES = 'approvers: [ana]\nask: [{ tool: refund, editable: [amount] }]';

const startedMs = Date.now();
let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES, database: gunzipSync(readFileSync(RECORDED)), roles: [] });
  adoptRequests(join(world.mandate.folder, 'mandate.db'), startedMs - Date.parse(RECORDED_AT));
  await world.mandate.work(['worker']);
});
afterAll(() => world.stop());

it.each([
  [200, 'waiting', undefined],
  [300, 'ready', { amount: 30 }],
  [400, 'waiting', undefined],
])('completes the refund of %d that version 0.2.0 has left %s', async (amount, status, edits) => {
  const { client, store } = world.mandate;
  const call = { session: 'chat', tool: 'refund', input: { amount }, attempt: randomUUID() };
  const { id = '', ...found } = await world.call({ ...call, attempt: undefined });
  const { state } = (await findCall('support', id, store))!;
  expect(found).toMatchObject({ status });
  expect(state.createdAtMs).toBeLessThan(startedMs);

  if (status === 'waiting') {
    await startWorkflow(client, state);
    await until('the question', async () => (await store.requests.get(id))?.state.question);
    await castVote(world.client, id, { by: 'ana', verdict: 'approve' });
  }
  expect(await world.call(call)).toMatchObject({ status: 'run', id, ...(edits && { edits }) });
  await world.report(id, { attempt: call.attempt, outcome: 'happened', result: 'paid' });

  expect(await world.call({ ...call, attempt: randomUUID() })).toMatchObject({ status: 'done', id, result: 'paid' });
  expect(await verifyLedger(world.mandate.store.ledger.streamEntries())).toMatchObject({ ok: true });
});
