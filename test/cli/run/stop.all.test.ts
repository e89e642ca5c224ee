import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openStore, type Store } from '../../../src/store/open.ts';
import { startClosingServer, type ClosingServer } from '../../support/closing-server.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let silent: ClosingServer;
let cli: Cli;
let store: Store;
beforeEach(async () => {
  silent = await startClosingServer();
  // A deployment whose Temporal server does not answer, and which has no worker.
  cli = await openCli({ TEMPORAL_ADDRESS: silent.address });
  store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
});
afterEach(async () => {
  await store.close();
  await cli.remove();
  await silent.close();
});

it('stops everything without a worker, and keeps the reason of a second order', async () => {
  const env = { MANDATE_TRUST_NAMESPACE: 'yes' };
  const first = await cli.run(['stop-all', '--as', 'ada'], { env });
  const second = await cli.json(['stop-all', '--as', 'ada', '--reason', 'test'], env);
  const listed = await cli.run(['paused'], { env });

  expect(first).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^Everything is stopped\. /) });
  expect(second).toMatchObject({ outcome: 'accepted', standstill: { by: 'ada', reason: 'test' } });
  expect(await store.globalStops.getGlobalStop()).toMatchObject({
    reason: 'test',
    still: ['decisions', 'effects', 'runs'],
  });
  expect(listed.stdout).toMatch(/^everything +ada +.* test +mandate start-again$/m);
  expect(await cli.run(['stop-all', '--reason', 'an alert\n'.repeat(99)], { env })).toMatchObject({ exitCode: 0 });
});

it('pauses each scope and lists how to resume it', async () => {
  const env = { MANDATE_TRUST_NAMESPACE: 'yes' };
  const scopes = [
    ['--executors'],
    ['--agent', 'packer'],
    ['--tool', 'webhook'],
    ['--tool', 'webhook', '--agent', 'packer'],
  ];
  for (const scope of scopes) await cli.json(['pause', ...scope, '--as', 'ada', '--reason', 'a drill'], env);
  const listed = await cli.json<readonly { readonly resume: string }[]>(['paused'], env);
  const wrong = await cli.run(['pause', '--all', '--executors'], { env });

  expect(listed.map(({ resume }) => resume).sort()).toEqual([
    'mandate resume --agent packer',
    'mandate resume --executors',
    'mandate resume --tool webhook',
    'mandate resume --tool webhook --agent packer',
  ]);
  expect(wrong).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('"mandate pause" needs exactly one target: '),
  });
  for (const scope of scopes) await cli.json(['resume', ...scope, '--as', 'ben'], env);
  expect(await store.pauses.list()).toEqual([]);
});

it('allows only operators to change the database after the first token', async () => {
  const orders = [
    ['executor', 'stop', '--wait', '0'],
    ['executor', 'start'],
    ['limits', 'pause'],
    ['limits', 'resume'],
    ['limits', 'reset'],
    ['pause', '--executors'],
    ['stop-all'],
    ['restored', '--accept'],
    ['standing', 'withdraw', 'granted-by-nobody-here', '--reason', 'x'],
    ['people', 'add', 'mallory'],
    ['people', 'change', 'ada', '--group', 'owners'],
    ['people', 'disable', 'ada'],
    ['people', 'enable', 'ada'],
    ['tokens', 'create', 'ada'],
  ];
  await cli.json(['people', 'add', 'ada']);
  const { token } = await cli.json<{ token: string }>(['tokens', 'create', 'ada']);

  for (const order of orders) {
    const refused = await cli.run([...order, '--as', 'anybody', '--json']);
    expect(refused).toMatchObject({ exitCode: 3, stdout: '' });
    expect(JSON.parse(refused.stderr)).toMatchObject({ error: { type: 'NotAnOperator' } });
  }
  const proven = await cli.json(['executor', 'stop', '--wait', '0'], { MANDATE_TOKEN: token });

  expect(proven).toMatchObject({ outcome: 'stopped', by: 'ada' });
  const refusals = await store.ledger.listEntries({ run: 'operators' });
  expect(refusals.map(({ body }) => body['message'])).toEqual([
    'executor stop',
    'executor start',
    'limits pause',
    'limits resume',
    'limits reset',
    'pause',
    'stop-all',
    'restored --accept',
    'withdraw',
    'people add',
    'people change',
    'people disable',
    'people enable',
    'tokens create',
  ]);
  expect(await store.pauses.list()).toMatchObject([{ scope: 'executors', by: 'ada' }]);
});

it('uses the operators and the trust of the workers', async () => {
  await store.accessSettings.save({ trustNamespace: true, operators: [{ id: 'olga' }], auditors: undefined });
  await cli.json(['people', 'add', 'olga']);

  const refused = await cli.run(['executor', 'stop', '--as', 'ada']);
  const accepted = await cli.json(['executor', 'stop', '--as', 'olga']);

  expect(refused).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('Ask olga') });
  expect(accepted).toMatchObject({ outcome: 'stopped', by: 'olga' });
});
