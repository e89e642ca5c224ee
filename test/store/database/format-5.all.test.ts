import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { findCall } from '../../../src/integrations/calls/report.ts';
import { startWorkflow } from '../../../src/integrations/calls/workflow.ts';
import { verifyLedger } from '../../../src/policy/verify-ledger.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { WEEK_RULES } from '../../support/request-week.ts';
import { until } from '../../support/until.ts';
import { adoptRequests } from './adopt-requests.ts';

// Written by version 0.3.0 with `playWeek`. A payout that needs two approvals has that of ben.
const RECORDED = new URL('./format-5.db.gz', import.meta.url);
const RECORDED_AT = '2026-12-29T09:02:30Z';

it('gives a stand-in a request that version 0.3.0 has left open, and keeps its vote', async () => {
  const world = await CallWorld.start({ rules: WEEK_RULES, database: gunzipSync(readFileSync(RECORDED)), roles: [] });
  onTestFinished(() => world.stop());
  const { client, store, folder } = world.mandate;
  adoptRequests(join(folder, 'mandate.db'), Date.now() - Date.parse(RECORDED_AT));
  await world.mandate.work(['worker']);
  const { requestId } = (await store.requests.listInbox({ who: 'ana', limit: 1 }))[0]!;
  await startWorkflow(client, (await findCall('support', requestId, store))!.state);

  world.writeRules(WEEK_RULES.replace('[ana, ben]', '[ana, ben, carla]'));
  await until('the stand-in', async () => {
    await world.calls.recheck();
    return (await store.requests.listInbox({ who: 'carla', limit: 1 })).length > 0;
  });
  await castVote(world.client, requestId, { by: 'carla', verdict: 'approve' });

  const call = { session: 'open', tool: 'payout', input: { cents: 500, currency: 'USD' } };
  expect(await world.call(call)).toMatchObject({ status: 'run', id: requestId });
  expect(await store.requestTable.list({ person: 'carla', limit: 2 })).toMatchObject([
    { row: { answer: 'approved', outcome: 'running', decisions: [{ by: 'ben' }, { by: 'carla' }] } },
  ]);
  expect(await verifyLedger(world.mandate.store.ledger.streamEntries())).toMatchObject({ ok: true });
});
