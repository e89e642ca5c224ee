import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { expect, it, onTestFinished } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { openStore } from '../../src/store/open.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { aDispatch } from '../support/dispatches.ts';
import { startMandate } from '../support/mandate.ts';
import { until } from '../support/until.ts';

// No pattern recognizes it as a secret.
const CREDENTIAL = 'correct "horse" battery';

const KIND = `
const anything = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } };
const pause = () => new Promise((resolve) => setTimeout(resolve, 10));
Promise.reject(new Error('failed while loading with ' + process.env.DESK_LOGIN));
await pause();
export const kind = {
  target: anything,
  payload: anything,
  undo: 'yes: Close the ticket.',
  credentials: ['DESK_LOGIN'],
  summarize: () => 'Open a ticket',
  async execute({ credentials: { DESK_LOGIN } }) {
    Promise.reject(new Error('failed for Ada', { cause: new Error(encodeURIComponent(DESK_LOGIN)) }));
    for (const reason of [undefined, DESK_LOGIN, Object.create(null), { DESK_LOGIN }]) Promise.reject(reason);
    await pause();
    return { happened: {} };
  },
};`;

async function startWithKind(args: readonly string[], env: Record<string, string> = {}) {
  const cli = await openCli(env);
  const config = join(cli.folder, 'mandate.yaml');
  writeFileSync(join(cli.folder, 'ticket.mjs'), KIND);
  writeFileSync(config, 'kinds: [{ name: ticket, module: ./ticket.mjs }]');
  const server = cli.start(args, { MANDATE_CONFIG: config, DESK_LOGIN: CREDENTIAL });
  onTestFinished(async () => {
    server.kill('SIGTERM');
    await server.ended();
    await cli.remove();
  });
  await server.sees(/Ready\.|Worker ready|Node\.js v|mandate: /);
  expect(server.output.stderr).toMatch(/Ready\.|Worker ready/);
  return { server, folder: cli.folder };
}

async function startEmbedded() {
  const { server, folder } = await startWithKind(['dev', '--json']);
  const { address } = JSON.parse(server.output.stdout);
  const connection = await Connection.connect({ address });
  onTestFinished(() => connection.close());
  return { server, client: new Client({ connection }), folder };
}

async function startWorker() {
  const mandate = await startMandate({ roles: ['worker'] });
  onTestFinished(() => mandate.stop());
  await mandate.rest();
  const { server } = await startWithKind(['worker'], {
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    MANDATE_DATA: mandate.folder,
    MANDATE_TRUST_NAMESPACE: 'yes',
    MANDATE_DRAFT_KEYS: `test:${'ab'.repeat(32)}`,
  });
  return { server, client: mandate.client, folder: mandate.folder };
}

it.each([
  ['an embedded server', startEmbedded],
  ['a worker', startWorker],
])('keeps %s running, logs each rejection without credentials, and alerts once', async (_, start) => {
  const { server, client, folder } = await start();
  const action = { kind: 'ticket', target: {}, payload: {} };
  const dispatched = await createMandate(client).dispatch(aDispatch('', { action, approval: 'none' }));
  expect(await dispatched.result()).toMatchObject({ status: 'completed' });

  await server.sees(/"class":"unhandled_rejection"/);
  await until('a line for each', () => server.output.stderr.match(/"message":"unhandled promise/g)?.length === 6);
  expect(server.output.stderr).toMatch(/failed for Ada.*ticket\.mjs/);
  expect(server.output.stderr).not.toContain('horse');

  const store = await openStore({ file: join(folder, 'mandate.db') });
  const entries = await store.ledger.listEntries({ type: 'worker.unhandled_rejection' });
  await store.close();
  expect(entries).toHaveLength(1);
  expect(JSON.stringify(entries)).not.toMatch(/horse|failed/);
});

it("leaves rejections alone in a process that isn't Mandate's own", async () => {
  const before = process.listeners('unhandledRejection');
  const mandate = await startMandate({ roles: ['executor'] });
  onTestFinished(() => mandate.stop());

  expect(process.listeners('unhandledRejection')).toEqual(before);
});
