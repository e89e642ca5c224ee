import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let mandate: Mandate;
let cli: Cli;
let runId: string;
beforeAll(async () => {
  mandate = await startMandate();
  cli = await openCli({
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    MANDATE_DATA: mandate.folder,
    MANDATE_TRUST_NAMESPACE: 'yes',
  });
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
});

beforeEach(async () => {
  await mandate.work();
  const client = createMandate(mandate.client);
  ({ runId } = await client.start(aRunRequest([aGate()])));
  await until('the request', async () => (await client.inbox({ run: runId })).length > 0);
  await mandate.rest();
});

const statusOf = async (): Promise<string | undefined> => (await mandate.store.runs.get(runId))?.status;

it('pauses a run without a worker, and keeps the pause when a worker starts', async () => {
  // Recorded for a worker. It must not end the pause that follows.
  const resumed = await cli.json(['resume', runId, '--as', 'ben']);
  const paused = await cli.json(['pause', runId, '--as', 'ada', '--reason', 'lunch']);
  const again = await cli.run(['pause', runId, '--as', 'ben']);
  const listed = await cli.run(['paused']);
  await mandate.work();
  const asked = await cli.json(['pause', runId, '--as', 'ada']);

  expect(resumed).toMatchObject({ outcome: 'Recorded' });
  expect(paused).toEqual({
    runId,
    outcome: 'accepted',
    status: 'paused',
    message: `The run won't start any stages or actions until you resume it with: mandate resume ${runId}`,
    goesOn: [],
  });
  expect(again).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^Run .* is paused\. ada already paused the run at .*: lunch\. /),
  });
  expect(listed.stdout).toContain(`mandate resume ${runId}`);
  expect(asked).toMatchObject({ outcome: 'unchanged', status: 'paused' });
  expect(await mandate.store.pauses.list()).toMatchObject([{ scope: 'run', run: runId, by: 'ada', reason: 'lunch' }]);
});

it.each([
  ['cancel', 'cancelled'],
  ['revoke', 'revoked'],
])('stops a run at once on %s without a worker, and ends it as %s when one starts', async (order, status) => {
  const ordered = await cli.run([order, runId, '--as', 'ada', '--reason', 'wrong branch']);
  const pauses = await mandate.store.pauses.list();
  await mandate.work();

  expect(ordered).toMatchObject({
    exitCode: 0,
    stdout: `Run ${runId} is paused. The run will be ${status} when a worker runs. Start a worker with: mandate worker`,
  });
  expect(pauses).toContainEqual(expect.objectContaining({ scope: 'run', run: runId, by: 'ada' }));
  await until(`the run being ${status}`, async () => (await statusOf()) === status);
});

it('revokes an agent at once without a worker, and records each order once', async () => {
  const revoked = await cli.json(['agents', 'revoke', 'worker-1', '--as', 'ada', '--reason', 'it went astray']);
  const { revocation } = await mandate.store.trust.get('worker-1');
  await mandate.work();
  const again = await cli.json(['agents', 'revoke', 'worker-1', '--as', 'ben', '--reason', 'me too']);

  expect(revoked).toMatchObject({
    outcome: 'Recorded',
    message: expect.stringMatching(/^Agent worker-1 is revoked and cannot start anything\./),
  });
  expect(revocation).toMatchObject({ by: 'ada', reason: 'it went astray' });
  expect(again).toMatchObject({ outcome: 'unchanged' });
  const entries = await mandate.store.ledger.listEntries({ type: 'agent.revoked' });
  expect(entries.map(({ body }) => body['by'])).toEqual(['ada', 'ben']);
});
