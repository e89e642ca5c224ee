import { randomUUID } from 'node:crypto';
import { realpathSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import type { WorkerRole } from '../../../../src/worker/required-settings.ts';
import { bundleProgram } from '../../../support/bundle-program.ts';
import { SHORT_LIVED } from '../../../support/node-options.ts';
import { isGone, listProcessesIn } from '../../../support/processes.ts';
import { startChildWorker } from '../../../support/start-child-worker.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, bundleAgent, World } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, listBankCalls, pinBank } from './bank.ts';

class Bank extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };
}

let world: Bank;
afterEach(() => world.close());

async function openBank(settings: { stateless?: boolean } = {}): Promise<void> {
  world = new Bank();
  await world.open({
    config: { mcp: { bank: { command: BANK_COMMAND, actions: ['pay'], timeoutSeconds: 30, ...settings } } },
    roles: [],
  });
  writeFileSync(path.join(world.folder, 'mandate.rules.yaml'), 'version: 2\nallow: [{ tool: bank/pay }]\n');
  pinBank(world.folder);
}

const listServers = () =>
  listProcessesIn(realpathSync(world.folder)).filter(({ command }) => command.includes('bank.mjs'));
const listCalls = () => listBankCalls(world.folder);
const BOTH = ['pay ana 5', 'pay ben 6'];

async function startVictim(roles: readonly WorkerRole[]) {
  const victim = await startChildWorker(world.mandate, { roles, env: { MANDATE_CONFIG: world.configFile } });
  onTestFinished(() => victim.kill());
  return victim;
}

/** Approves a plan of two payments, and returns while the bank works on the first. */
async function startCall() {
  const plan = { agent: true as const, exact: true, approval: ANA };
  const run = await world.start({ stage: { actions: [{ kind: 'bank/pay', approval: 'rules' }], plan } });
  const gate = randomUUID().replaceAll(/[\d-]/g, 'x');
  // With `stay`, the bank ignores the end of its input.
  const payloads = [
    { to: 'ana', amount: 5, until: gate, fault: 'stay' },
    { to: 'ben', amount: 6 },
  ];
  const calls = payloads.map((payload) => tool('propose', { action: { kind: 'bank/pay', target: {}, payload } }));
  (await (await run.next()).step(...calls)).finish();
  await run.decide('approve');
  await until('the call', () => listCalls().length > 0);
  return { run, answer: () => writeFileSync(path.join(world.folder, gate), '') };
}
type Call = Awaited<ReturnType<typeof startCall>>;

/** Lets the run end, and returns the calls that the bank has had. */
async function complete({ run }: Call): Promise<string[]> {
  (await run.next()).finish();
  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  return listCalls();
}

async function reconcileUnknown({ run }: Call): Promise<void> {
  const { draftId } = await run.action('needs_reconciliation');
  expect(listCalls()).toEqual(BOTH.slice(0, 1));
  await world.client.reconcile(draftId, { outcome: 'happened', by: 'ana', reason: 'The statement has it' });
}

it('a killed Mandate ends its stateless server, and leaves the call unknown without sending it again', async () => {
  await openBank({ stateless: true });
  await world.startWorker();
  const victim = await startVictim(['worker', 'executor']);
  const call = await startCall();
  const servers = listServers();
  await victim.kill();

  expect(servers).toHaveLength(1);
  await until("the server's end", () => isGone(servers[0]!.pid));
  await world.mandate.work(['worker', 'executor']);
  const { draftId } = await call.run.action('needs_reconciliation');
  expect((await world.client.draft(draftId)).errorCause?.code).toBe('worker_lost');
  await reconcileUnknown(call);
  expect(await complete(call)).toEqual(BOTH);
}, 300_000);

it("a call gets its real outcome if Mandate's worker is killed beside a separate executor", async () => {
  await openBank();
  await Promise.all([world.startWorker(), world.mandate.work(['executor'])]);
  const victim = await startVictim(['worker']);
  const call = await startCall();
  await victim.kill();
  call.answer();
  await world.mandate.work(['worker']);

  expect(await complete(call)).toEqual(BOTH);
}, 300_000);

it('a killed stateless server leaves its call unknown, and is started again for the next step', async () => {
  await openBank({ stateless: true });
  await Promise.all([world.startWorker(), world.mandate.work(['worker', 'executor'])]);
  const call = await startCall();
  process.kill(listServers()[0]!.pid, 'SIGKILL');

  await reconcileUnknown(call);
  expect(await complete(call)).toEqual(BOTH);
}, 300_000);

it('a killed server that may remember something leaves its call unknown, and gets no further step', async () => {
  await openBank();
  await Promise.all([world.startWorker(), world.mandate.work(['worker', 'executor'])]);
  const call = await startCall();
  for (const { pid } of listServers()) process.kill(pid, 'SIGKILL');
  await reconcileUnknown(call);

  expect((await call.run.next()).turn.prompt).toContain('The session with the MCP server');
  expect(listCalls()).toEqual(BOTH.slice(0, 1));
}, 300_000);

it("a call gets its real outcome if the user's worker is killed", async () => {
  await openBank();
  const { mandate, taskQueue, model, folder } = world;
  const bundle = path.join(folder, 'bundle.js');
  writeFileSync(bundle, (await bundleAgent()).code);
  const program = await bundleProgram(new URL('../../../workflows/workflow-agent/children/worker.ts', import.meta.url));
  const args = [...SHORT_LIVED, program, mandate.address, mandate.namespace, taskQueue, bundle, model.url];
  const users = execa(process.execPath, args, { reject: false });
  onTestFinished(() => void users.kill('SIGKILL'));
  await mandate.work(['worker', 'executor']);
  const call = await startCall();
  users.kill('SIGKILL');
  await users;
  call.answer();
  await world.startWorker();

  expect(await complete(call)).toEqual(BOTH);
}, 300_000);
