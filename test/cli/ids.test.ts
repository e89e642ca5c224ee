import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import type { Mandate as Library } from '../../src/client.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import { newId } from '../../src/lib/new-id.ts';
import { startPageServer } from '../../src/server/server.ts';
import type { PageServer } from '../../src/server/server.ts';
import { aRequest, ask } from '../support/ask.ts';
import { executeAction } from '../support/executed-action.ts';
import { startMandate } from '../support/mandate.ts';
import type { Mandate } from '../support/mandate.ts';
import { aMandate, grantIn } from '../support/mandates.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { openCli } from './support/mandate-cli.ts';
import type { Cli } from './support/mandate-cli.ts';

const SESSION = 'claude/c2830296-7d4e-4c11-9a55-0c2d8e6f7a10';
const TIME = '2020-01-31T12:00:00.000Z';

let mandate: Mandate;
let library: Library;
let server: PageServer;
let clis: Record<'database' | 'API' | 'Temporal', Cli>;

beforeAll(async () => {
  mandate = await startMandate();
  const { store, client, address, namespace, folder } = mandate;
  library = createMandate(client);
  const cancelStandingApproval = (id: string): ReturnType<typeof cancelStandingRequest> =>
    cancelStandingRequest(client, id);
  server = await startPageServer(
    { store, mandate: library, cancelStandingApproval, operators: undefined },
    '127.0.0.1',
    0,
  );
  const MANDATE_TOKEN = await tokenFor(store, 'ana');
  const temporal = { MANDATE_TOKEN, TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace };
  clis = {
    database: await openCli({ ...temporal, MANDATE_DATA: folder }),
    API: await openCli({ MANDATE_TOKEN, MANDATE_URL: `http://127.0.0.1:${server.port}` }),
    Temporal: await openCli(temporal),
  };
  const call = { id: 'one', call: 'git push -f', rule: 'rewrite-shared-branch', because: 'others use it' };
  await store.agentSessions.recordCall({ ...call, sessionId: SESSION, folder: '/shop', time: TIME, result: 'denied' });
});
afterAll(async () => {
  await Promise.all(Object.values(clis).map((cli) => cli.remove()));
  await server.close();
  await mandate.stop();
});

async function open(requestId: string): Promise<string> {
  await library.ask(aRequest({ approvers: [{ id: 'ana' }], title: `Note ${requestId}` }), { requestId });
  return (await library.request(requestId)).requestId;
}

async function start(id?: string): Promise<string> {
  const { runId } = await library.start(aRunRequest([aGate()]), id === undefined ? {} : { runId: id });
  await until('its request', async () => (await library.inbox({ run: runId })).length > 0);
  return runId;
}

async function refusal(args: readonly string[], cli = clis.database): Promise<object> {
  const { exitCode, stderr } = await cli.run([...args, '--json']);
  return { exitCode, ...(JSON.parse(stderr) as { error: object }).error };
}

describe.each(['database', 'API', 'Temporal'] as const)('with the %s', (way) => {
  it('shows a run, a request, a session and an action by a prefix', async () => {
    const cli = clis[way];
    const [runId, requestId] = [await start(), await open(newId())];
    const outcome = { receipt: { url: 'https://example.org/7' } };
    const draftId = await executeAction(mandate.store, {}, { proposed: TIME, executed: TIME, outcome });

    expect(await cli.json(['show', runId.slice(0, 8)])).toEqual(await library.show(runId));
    expect(await cli.json(['show', requestId.slice(0, 6)])).toMatchObject({ requestId, status: 'pending' });
    expect(await cli.json(['show', 'claude', 'c2830296'])).toMatchObject({ sessionId: SESSION });
    expect((await cli.run(['show', draftId.slice(0, 8)])).stdout).toMatch(
      /^kind +github_comment$.*^result +completed\nlink +https:\/\/example\.org\/7$/ms,
    );
  });

  it('decides by a prefix, but not for a refused request with exactly that id', async () => {
    const [cli, refused] = [clis[way], `${way}-note`];
    const requestId = await open(`${refused}-of-monday`);
    const handle = await ask(mandate.client, { approvers: [] }, { workflowId: `approval/${refused}` });
    await handle.result().catch(() => undefined);

    const exact = await cli.run(['approve', refused]);

    expect(exact.stderr).toContain(`Request ${refused} was refused`);
    expect(await cli.json(['approve', `${refused}-o`])).toMatchObject({ requestId, outcome: 'accepted', by: 'ana' });
  });
});

it('controls, follows and reports a run by a prefix', async () => {
  const [cli, runId] = [clis.database, await start()];
  const prefix = runId.slice(0, 8);

  expect(await cli.json(['inbox', '--run', prefix])).toMatchObject([{ runId }]);
  for (const command of ['pause', 'resume', 'cancel'])
    expect(await cli.json([command, prefix])).toMatchObject({ runId, outcome: 'accepted' });
  expect((await cli.run(['follow', prefix])).stdout).toContain(`Run ${runId} of test cancelled`);
  expect(await cli.json(['report', prefix])).toMatchObject({ runId });
  expect(await cli.json(['logs', prefix])).toEqual([]);
  expect(await cli.json(['ledger', 'verify', '--run', prefix])).toMatchObject({ ok: true, runs: 1 });
  for (const args of [['revoke'], ['redirect', '--adjust', 'less']])
    expect(await cli.json([...args, prefix])).toMatchObject({ runId, outcome: 'AlreadyEnded' });
  const late = await cli.run(['cancel', prefix]);
  expect(late.stdout).toMatch(new RegExp(`^Run ${runId} ended at \\w+ \\d+, \\d{4}, `));
});

it('rejects, reconciles, withdraws and revokes by a prefix', async () => {
  const [cli, requestId] = [clis.database, await open(newId())];
  const draftId = await executeAction(mandate.store, {}, { proposed: TIME, executed: TIME, outcome: 'unknown' });
  const standing = aMandate();
  await grantIn(mandate.store, standing);
  const key = await cli.json<{ id: string }>(['keys', 'create', 'support']);
  const token = await cli.json<{ id: string }>(['tokens', 'create', 'ana']);
  const type = (command: string, id: string, ...rest: readonly string[]): Promise<unknown> =>
    cli.json([...command.split(' '), id.slice(0, 7), ...rest]);

  expect(await type('inbox', requestId)).toMatchObject({ requestId });
  expect(await type('reject', requestId, '--reason', 'no')).toMatchObject({ requestId, status: 'rejected' });
  expect(await type('ask-again', requestId)).toMatchObject({ requestId });
  expect(await type('reconcile', draftId, 'happened')).toMatchObject({ draftId });
  expect(await type('withdraw', standing.id, '--reason', 'over')).toMatchObject({
    id: standing.id,
    outcome: 'withdrawn',
  });
  expect(await type('keys revoke', key.id)).toMatchObject({ keys: [{ id: key.id }] });
  expect(await type('tokens revoke', token.id)).toMatchObject({ id: token.id, outcome: 'revoked' });
  expect(await cli.json(['agents', 'revoke', 'claude/c2830296', '--reason', 'astray'])).toMatchObject({
    agent: SESSION,
  });
});

it('prefers a whole id, and does not pass the prefix of a closed request on to a newer one', async () => {
  const cli = clis.database;
  await Promise.all(['deploy', 'deploy-eu'].map(open));
  await cli.json(['approve', 'deploy-e']);
  await open('deploy-east');

  const { stderr } = await cli.run(['approve', 'deploy-e']);

  expect(stderr).toMatch(/2 ids start with "deploy-e":\n.*deploy-east +request +Note deploy-east .*\n.*deploy-eu /);
  expect(await refusal(['show', 'depl'])).toMatchObject({ exitCode: 1, type: 'AmbiguousId', allowed: { length: 3 } });
  expect(await cli.json(['approve', 'deploy'])).toMatchObject({ requestId: 'deploy', outcome: 'accepted' });
  expect(await library.request('deploy-east')).toMatchObject({ status: 'pending' });
});

it('changes nothing for a very short prefix, or for another number', async () => {
  await start('zone-12');

  for (const prefix of ['zon', 'zone-1'])
    expect(await refusal(['cancel', prefix])).toMatchObject({ type: 'AmbiguousId', allowed: ['zone-12'] });
  expect(await clis.database.json(['show', 'zon'])).toMatchObject({ runId: 'zone-12', status: 'running' });
});

it('says what to type if no id matches', async () => {
  expect(await refusal(['show', '%'], clis.API)).toMatchObject({
    exitCode: 1,
    type: 'UnknownRun',
    message: expect.stringMatching(/"%" not found.*mandate runs.*mandate inbox/),
  });
});

it('pauses a run for a pasted alert, and keeps all of it in the database', async () => {
  const reason = `ALERT\n${'the disk is full; '.repeat(40)}`;
  const [direct, remote] = [await start(), await start()];

  expect(await clis.database.json(['pause', direct, '--reason', reason])).toMatchObject({ outcome: 'accepted' });
  expect(await clis.API.json(['pause', remote, '--reason', reason])).toMatchObject({ outcome: 'accepted' });
  expect((await library.show(direct)).pause?.reason).toBe(reason);
  expect((await library.show(remote)).pause?.reason).toMatch(/^ALERT the disk is full; .*\.\.\.$/);
});
