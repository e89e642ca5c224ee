import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type Mandate as Library } from '../../src/client.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import { newId } from '../../src/lib/new-id.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { aRequest, ask } from '../support/ask.ts';
import { executeAction } from '../support/executed-action.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aMandate, grantIn } from '../support/mandates.ts';
import { aGate, anAgentStage, aRunRequest, DONE } from '../support/pipelines.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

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
  // Workers prune old sessions a minute after their start.
  const time = new Date().toISOString();
  await store.agentSessions.recordCall({ ...call, sessionId: SESSION, folder: '/shop', time, result: 'denied' });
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

  it('decides by a prefix, and takes the id of a refused request for no other', async () => {
    const [cli, refused] = [clis[way], `${way}-note`];
    const [requestId] = [await open(newId()), await open(`${refused}-of-monday`)];
    const handle = await ask(mandate.client, { approvers: [] }, { workflowId: `approval/${refused}` });
    await handle.result().catch(() => undefined);

    for (const command of ['approve', 'inbox'])
      expect((await cli.run([command, refused])).stderr).toContain(`Request ${refused} was refused`);
    expect(await cli.json(['approve', requestId.slice(0, 6)])).toMatchObject({ requestId, outcome: 'accepted' });
  });
});

it('controls, follows and reports a run by a prefix', async () => {
  const [cli, runId] = [clis.database, await start()];
  const prefix = runId.slice(0, 8);

  expect(await cli.json(['inbox', '--run', prefix])).toMatchObject([{ runId }]);
  for (const command of ['pause', 'resume', 'cancel'])
    expect(await cli.json([command, prefix])).toMatchObject({ runId, outcome: 'accepted' });
  expect((await cli.run(['follow', prefix])).stdout).toContain(`Run ${runId} (test) cancelled`);
  expect(await cli.json(['report', prefix])).toMatchObject({ runId });
  expect(await cli.json(['logs', prefix])).toEqual([]);
  expect(await cli.json(['ledger', 'verify', '--run', prefix])).toMatchObject({ ok: true, runs: 1 });
  for (const args of [['revoke'], ['redirect', '--adjust', 'less']])
    expect(await cli.json([...args, prefix])).toMatchObject({ runId, outcome: 'AlreadyEnded' });
  const late = await cli.run(['cancel', prefix]);
  expect(late.stdout).toMatch(new RegExp(`^Run ${runId} ended at \\w+ \\d+, \\d{4}, `));
});

it("prints a program's result by the prefix of its run", async () => {
  const stage = anAgentStage([{ type: 'output', name: 'result', content: { seat: '12A' } }, DONE]);
  const { runId } = await library.start(aRunRequest([stage]));
  expect((await library.result(runId)).stages).toMatchObject([{ result: { seat: '12A' } }]);

  for (const cli of Object.values(clis))
    expect(await cli.json(['report', runId.slice(0, 10), '--result', 'work'])).toEqual({ seat: '12A' });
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
  expect(await type('standing withdraw', standing.id, '--reason', 'over')).toMatchObject({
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
  const [older, newer] = ['Q-zCyviofqJKaZ_DDCSiutsH', 'Q-zCy3Vw9hX2bLkqTzYc0dE5'];
  await Promise.all(['Q-zC', older].map(open));
  await cli.json(['approve', 'Q-zCy']);
  await open(newer);

  const { stderr } = await cli.run(['approve', 'Q-zCy']);

  expect(stderr).toMatch(new RegExp(`2 IDs start with "Q-zCy":\n.*${newer} +request +Note ${newer} .*\n.*${older} `));
  expect(await refusal(['show', 'Q-z'])).toMatchObject({ exitCode: 1, type: 'AmbiguousId', allowed: { length: 3 } });
  expect(await cli.json(['approve', 'Q-zC'])).toMatchObject({ requestId: 'Q-zC', outcome: 'accepted' });
  expect(await library.request(newer)).toMatchObject({ status: 'pending' });
});

it('changes nothing for a very short prefix, or for the start of a chosen name', async () => {
  const requestId = await open('zQ9hX2bLkqTzYc0dE5fGa3Vw');
  await Promise.all([start('zone-12-eu'), open('deploy-production-europe')]);

  expect(await refusal(['approve', 'zQ9'])).toMatchObject({ type: 'AmbiguousId', allowed: [requestId] });
  expect(await refusal(['approve', 'deploy-production'])).toMatchObject({ exitCode: 1, type: 'UnknownRequest' });
  expect(await refusal(['cancel', 'zone-12'])).toMatchObject({ exitCode: 1, type: 'UnknownRun' });
  expect(await refusal(['show', 'zone-1'])).toMatchObject({ exitCode: 1, type: 'UnknownRun' });
  expect(await clis.database.json(['show', 'zon'])).toMatchObject({ runId: 'zone-12-eu', status: 'running' });
});

it('grants for, resumes and continues a run, and signs a decision, by a prefix', async () => {
  const [cli, runId] = [clis.database, await start()];
  const prefix = runId.slice(0, 8);
  const { requestId } = (await library.inbox({ run: runId }))[0]!;
  const { digest, stage = '' } = await library.request(requestId);
  const terms = '--kind github_comment --target repo=acme/* --agent packer --max-uses 1 --expires 1d --reason notes';

  const granted = await cli.json(['standing', 'grant', ...terms.split(' '), '--approver', 'bo', '--run', prefix]);
  const signed = await cli.json(['prove', 'reject', requestId.slice(0, 8), '--digest', digest, '--reason', 'later']);
  const decided = await library.decide(requestId, { ...(signed as { digest: string }), verdict: 'reject' });
  const resumed = await cli.run(['run', '--resume', prefix]);
  const continued = await cli.json<{ runId: string }>(['run', '--from', stage, '--of', prefix, '--detach']);

  expect(granted).toMatchObject({ scope: { run: runId } });
  expect(decided).toMatchObject({ outcome: 'accepted' });
  expect(resumed).toMatchObject({ exitCode: 3, stdout: expect.stringContaining(`Run ${runId} (test) rejected`) });
  expect(await library.show(continued.runId)).toMatchObject({ pipeline: 'test', status: 'running' });
});

it('says what to type if no id matches', async () => {
  expect(await refusal(['show', '%'], clis.API)).toMatchObject({
    exitCode: 1,
    type: 'UnknownRun',
    message: expect.stringMatching(/"%" not found.*mandate runs.*mandate inbox/),
  });
});

it('pauses a run for a pasted alert, and keeps all of it but credentials in the database', async () => {
  const reason = `ALERT\n${'the disk is full; '.repeat(40)}`;
  const token = `ghp_${'a1B2'.repeat(9)}`;
  const [direct, remote] = [await start(), await start()];

  expect(await clis.database.json(['pause', direct, '--reason', reason + token])).toMatchObject({
    outcome: 'accepted',
  });
  expect(await clis.API.json(['pause', remote, '--reason', reason])).toMatchObject({ outcome: 'accepted' });
  const kept = (await library.show(direct)).pause?.reason;
  expect(kept).toContain(reason);
  expect(kept).not.toContain(token);
  expect((await library.show(remote)).pause?.reason).toMatch(/^ALERT the disk is full; .*\.\.\.$/);
});
