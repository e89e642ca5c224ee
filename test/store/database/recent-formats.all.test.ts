import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { govern, runApproved } from '../../../packages/tools/index.ts';
import { findCall } from '../../../src/integrations/calls/report.ts';
import { startWorkflow } from '../../../src/integrations/calls/workflow.ts';
import { verifyLedger } from '../../../src/policy/verify-ledger.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { WEEK_RULES } from '../../support/request-week.ts';
import { until } from '../../support/until.ts';
import { adoptRequests } from './adopt-requests.ts';

// Each release wrote its database with `playWeek`. Its library then made a `post` with `later`, which ana approved.
const RECORDINGS = [
  { format: 6, version: '0.4.0', recordedAt: '2026-12-30T05:14:53Z' },
  { format: 7, version: '0.5.0', recordedAt: '2026-12-31T03:12:12Z' },
  { format: 8, version: '0.6.0', recordedAt: '2027-01-01T16:17:36Z' },
  { format: 9, version: '0.7.0', recordedAt: '2027-01-02T18:21:29Z' },
  { format: 10, version: '0.8.0', recordedAt: '2027-01-04T09:23:50Z' },
  { format: 11, version: '0.9.0', recordedAt: '2027-01-04T22:28:11Z' },
  { format: 12, version: '0.10.0', recordedAt: '2027-01-09T14:57:30Z' },
];

describe.each(RECORDINGS)('a database of version $version', ({ format, recordedAt }) => {
  const recorded = new URL(`./format-${format}.db.gz`, import.meta.url);
  let world: CallWorld;
  beforeAll(async () => {
    world = await CallWorld.start({ rules: WEEK_RULES, database: gunzipSync(readFileSync(recorded)), roles: [] });
    adoptRequests(join(world.mandate.folder, 'mandate.db'), Date.now() - Date.parse(recordedAt));
    await world.mandate.work(['worker']);
  });
  afterAll(() => world.stop());

  it('opens with all its requests and an intact ledger', async () => {
    expect(await world.mandate.store.requestTable.list({ limit: 100 })).toHaveLength(12);
    expect(await verifyLedger(world.mandate.store.ledger.streamEntries())).toMatchObject({ ok: true });
  });

  it('does not repeat a call that that version has executed', async () => {
    const call = { session: 'quorum', tool: 'payout', input: { cents: 150_000, currency: 'JPY' } };

    expect(await world.call(call)).toMatchObject({ status: 'done' });
  });

  it('completes an open request with the vote that it already has', async () => {
    const { client, store } = world.mandate;
    const { requestId } = (await store.requests.listInbox({ who: 'ana', limit: 1 }))[0]!;
    await startWorkflow(client, (await findCall('support', requestId, store))!.state);

    await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });

    const call = { session: 'open', tool: 'payout', input: { cents: 500, currency: 'USD' } };
    await until('the approval', async () => (await world.client.request(requestId)).status === 'approved');
    expect(await world.call(call)).toMatchObject({ status: 'run', id: requestId });
  });

  it('runs an approved call with later once, with the types of its arguments', async () => {
    const access = { url: world.url, agentKey: world.key, retrySeconds: 200 };
    const post = vi.fn<(input: object) => string>(() => 'posted');
    const tools = govern((input: object) => post(input), { ...access, session: 'later', name: 'post', later: true });
    const runPass = async () => (await runApproved({ ...access, tools, onOutcome: () => undefined })).delivered;

    expect(await runPass()).toMatchObject([{ status: 'done', result: 'posted' }]);
    expect(await runPass()).toEqual([]);
    expect(post.mock.calls).toEqual([[{ text: 'Sale', on: new Date(0) }]]);
  });
});
