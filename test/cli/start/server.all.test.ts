import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { Diagnosis } from '../../../src/cli/setup/diagnosis.ts';
import { createMandate } from '../../../src/client.ts';
import { readConfig } from '../../../src/config/config.ts';
import { findEnvironment } from '../../../src/dev/environment.ts';
import { findFreePorts } from '../../../src/dev/temporal-server.ts';
import { countPollers } from '../../../src/temporal/pollers.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli, type Running } from '../support/mandate-cli.ts';
import { redeem } from './leave-server.ts';
import { PUBLIC_URL } from './server-folder.ts';

const START = ['start', '--url', PUBLIC_URL, '--operator', 'ada', '--listen', '127.0.0.1:0', '--json'];
const KIND = `
import { appendFileSync } from 'node:fs';
import { defineKind } from 'mandate/kinds';
import { z } from ${JSON.stringify(new URL('../../../node_modules/zod/index.js', import.meta.url))};
export const kind = defineKind({
  target: z.strictObject({ service: z.string() }),
  payload: z.strictObject({}),
  undo: 'no',
  credentials: ['RESTART_LOG'],
  summarize: ({ service }) => 'Restart ' + service,
  execute: async ({ target, credentials }) => (appendFileSync(credentials.RESTART_LOG, target.service), { happened: {} }),
});`;

let cli: Cli;
let server: Running;
let localUrl: string;
let temporalAddress: string;
const tokens = { ada: '', ben: '' };
const as = (person: keyof typeof tokens) => createMandate({ url: localUrl, token: tokens[person] });
const start = (...options: string[]) =>
  cli.start([...START, ...options], { RESTART_LOG: join(cli.folder, 'restarts') });

async function waitUntilReady(running: Running): Promise<{ signIn?: string }> {
  server = running;
  await server.sees(/^Ready\./m);
  const shown = JSON.parse(await until('its addresses', () => server.output.stdout || undefined));
  ({ localUrl, temporalAddress } = shown);
  return shown;
}

const signIn = (link?: string) => redeem(localUrl, link);
const waitForRequest = () => until('the request', async () => (await as('ben').inbox())[0]);

beforeAll(async () => {
  cli = await openCli();
  writeFileSync(join(cli.folder, 'restart.mjs'), KIND);
  const kinds = [
    { name: 'restart', module: './restart.mjs' },
    { name: 'book_leave', activity: 'BookLeave', taskQueue: 'hr' },
  ];
  const workflows = [{ name: 'oncall', taskQueue: 'ops' }];
  writeFileSync(join(cli.folder, 'mandate.yaml'), JSON.stringify({ kinds, workflows }));
  tokens.ada = await signIn((await waitUntilReady(start())).signIn);
  const { link } = await cli.json<{ link: string }>(['people', 'invite', 'ben'], { MANDATE_TOKEN: tokens.ada });
  tokens.ben = await signIn(link);
});
afterAll(async () => {
  server.kill('SIGKILL');
  await server.ended();
  await cli.remove();
});

it('runs a gate, which needs a proof even from a shell on the server', async () => {
  const approval = { title: 'Release?', approvers: [{ id: 'ben' }] };
  const pipeline = { name: 'release', stages: [{ kind: 'gate' as const, name: 'ask', approval }] };
  const { runId } = await as('ada').start({ pipeline, requester: 'ada' });
  const { requestId } = await waitForRequest();

  expect(await cli.run(['approve', requestId, '--as', 'ben'])).toMatchObject({ exitCode: 3 });
  expect(await cli.json(['open'])).toEqual({ page: PUBLIC_URL });
  await cli.json(['approve', requestId], { MANDATE_TOKEN: tokens.ben });

  expect(await as('ada').result(runId)).toMatchObject({ status: 'completed' });
});

it('asks no invited person about a tool call whose rules name no approvers', async () => {
  const { key } = await cli.json<{ key: string }>(['keys', 'create', 'support'], { MANDATE_TOKEN: tokens.ada });
  const body = JSON.stringify({ session: 'chat', tool: 'refund', input: { amount: 5 }, attempt: randomUUID() });
  const headers = { Authorization: `Bearer ${key}` };
  const answer: unknown = await (await fetch(`${localUrl}/api/calls`, { method: 'POST', headers, body })).json();

  expect(answer).toMatchObject({ message: expect.stringContaining('the rules name no approvers') });
  expect(await as('ben').inbox()).toEqual([]);
});

const WORKFLOW_STAGE = { kind: 'agent', name: 'work', agent: { id: 'bot', objective: 'Work', workflow: 'oncall' } };

function checkPipeline(pipeline: object) {
  const file = join(cli.folder, 'pipeline.json');
  writeFileSync(file, JSON.stringify(pipeline));
  return cli.run(['check', file], { env: { TEMPORAL_ADDRESS: temporalAddress } });
}

it('accepts a workflow agent, and leaves its turn for the worker', async () => {
  const pipeline = { name: 'work', stages: [WORKFLOW_STAGE] };

  expect(await checkPipeline(pipeline)).toMatchObject({ exitCode: 0 });
  const { runId } = await as('ada').start({ pipeline, requester: 'ada' } as never);

  await until('the turn', async () => JSON.stringify(await as('ada').show(runId)).includes('task queue ops'));
  // Otherwise later tests would find this run among the server's problems.
  await as('ada').operate(runId, { order: 'cancel', reason: 'No worker' });
  await as('ada').result(runId);
});

it.each([
  ['a program', { agent: { id: 'bot', objective: 'Work', command: ['true'] } }],
  ['a check', { verify: [{ name: 'test', command: ['true'] }] }],
  ['a task lock', { task: 'incident' }],
])('refuses a nested stage with %s, both in "mandate check" and at the start of a run', async (_what, fields) => {
  const branches = [[WORKFLOW_STAGE], [{ ...WORKFLOW_STAGE, name: 'more', ...fields }]];
  const pipeline = { name: 'work', stages: [{ kind: 'parallel', name: 'both', branches }] };
  const refusal = "branches[1][0]: this server can't run the stage";

  expect(await checkPipeline(pipeline)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(refusal) });
  await expect(as('ada').start({ pipeline, requester: 'ada' } as never)).rejects.toThrow(refusal);
});

it('has no agents role, local hooks or Temporal UI, and remembers three days', async () => {
  const temporal = (await findEnvironment(readConfig({ MANDATE_DATA: cli.folder }), {}))!;
  onTestFinished(() => temporal.close());
  const { connection, namespace, uiAddress } = temporal;

  const { config } = await connection.workflowService.describeNamespace({ namespace });

  expect(Number(config?.workflowExecutionRetentionTtl?.seconds)).toBe(3 * 86_400);
  expect(await countPollers(connection, namespace, 'agents')).toBe(0);
  expect(uiAddress).toBeUndefined();
  expect(existsSync(join(cli.folder, 'judge', 'server.conf'))).toBe(false);
});

it("keeps Temporal's log in its folder, and rotates it", async () => {
  const log = join(cli.folder, 'temporal.log');
  expect(statSync(log).mode & 0o777).toBe(0o600);

  appendFileSync(log, 'A warning\n'.repeat(600_000));

  await until('the rotation', () => statSync(log).size < 1_000_000);
  expect(statSync(`${log}.1`).size).toBeGreaterThanOrEqual(6_000_000);
});

it('is found by health and status', async () => {
  expect(await cli.json(['health'])).toMatchObject({ ready: true });
  expect(await cli.json(['status'])).toMatchObject({ server: 'running', page: PUBLIC_URL, outages: [] });
});

it('says in doctor which stages it refuses, and where a missing worker should connect', async () => {
  const findings = await cli.json<Diagnosis[]>(['doctor']);

  expect(findings.find(({ check }) => check === 'role agents')?.detail).toContain('are refused');
  expect(findings.filter(({ status }) => status !== 'ok')).toMatchObject([
    { check: 'workflow oncall', status: 'warn', todo: expect.stringContaining(`TEMPORAL_ADDRESS=${temporalAddress}`) },
    { check: 'kind book_leave', status: 'warn', detail: expect.stringContaining('task queue hr') },
  ]);
});

it.each(['dev', 'dev --detach', 'dev --stop', 'init'])('refuses "mandate %s" in its folder', async (command) => {
  const ended = await cli.run(command.split(' '));

  expect(ended).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('belongs to "mandate start"') });
});

it('alerts the operators to a recovery', async () => {
  await cli.json(['tokens', 'create', 'ada', '--recover']);

  expect((await server.sees(/"class":"token_recovered".*/))[0]).toContain('"to":["ada"]');
});

it('hands a waiting action of a custom kind to a second server, which waits until the first is killed', async () => {
  const action = { kind: 'restart', target: { service: 'shop' }, payload: {} };
  const approval = { approvers: [{ id: 'ben' }] };
  await as('ada').dispatch({ draftId: randomUUID(), action, agent: 'ops', run: 'night', requester: 'ada', approval });
  const { requestId } = await waitForRequest();
  const second = start();
  await second.sees(/Waiting for the other Mandate process/);

  server.kill('SIGKILL');
  expect(await waitUntilReady(second)).not.toHaveProperty('signIn');
  await cli.json(['approve', requestId], { MANDATE_TOKEN: tokens.ben });

  const log = join(cli.folder, 'restarts');
  expect(await until('the restart', () => existsSync(log) && (readFileSync(log, 'utf8') || undefined))).toBe('shop');
});

it("only changes Temporal's port when it's told to, even if the port is taken", async () => {
  server.kill('SIGTERM');
  await server.ended();
  const other = createServer().listen(Number(temporalAddress.split(':')[1]), '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  server = start();
  await server.sees(/can't listen on its port/);
  expect((await server.ended()).exitCode).not.toBe(0);

  const [port] = await findFreePorts(1);
  await waitUntilReady(start('--temporal-port', String(port)));
  server.kill('SIGKILL');

  expect(await waitUntilReady(start())).toMatchObject({ temporalAddress: `127.0.0.1:${port}` });
});

it("doesn't claim a folder if it can't find Temporal", async () => {
  const folder = join(cli.folder, 'other');

  const { exitCode } = await cli.run(START, { env: { MANDATE_DATA: folder, TEMPORAL_CLI_PATH: join(folder, 'none') } });

  expect(exitCode).toBe(1);
  expect(existsSync(join(folder, 'server.json'))).toBe(false);
});

it('stops on SIGTERM, after which commands report an outage and start nothing', async () => {
  server.kill('SIGTERM');
  expect(await server.ended()).toMatchObject({ exitCode: 0 });

  for (const args of [
    ['status'],
    ['doctor', '--all'],
    ['approve', 'any', '--as', 'ben'],
    ['run', cli.file('gate.yaml')],
  ]) {
    const { exitCode, stdout, stderr } = await cli.run(args);
    expect(exitCode).toBe(1);
    expect(stdout + stderr).toEqual(expect.stringContaining('mandate start'));
    expect(stdout + stderr).not.toContain('mandate dev');
  }
});

it('warns in doctor about a misspelled approver in its configuration file', async () => {
  const rules = { 'tool:deploy': { approvers: [{ id: 'ben' }, { id: 'adda' }] } };
  writeFileSync(join(cli.folder, 'mandate.yaml'), JSON.stringify({ approvals: { rules } }));

  const warnings = (await cli.json<Diagnosis[]>(['doctor'])).filter(({ check }) => check === 'approval rule');

  expect(warnings).toMatchObject([{ status: 'warn', detail: expect.stringContaining('names adda') }]);
});
