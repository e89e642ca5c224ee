import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { tryRecordingWorkflowEnd } from '../../../src/activities/recovery/record-end.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { approvalWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { loadWorkflowBundle, PREBUILT } from '../../../src/worker/workflow-bundle.ts';
import { backUp } from '../../support/backup.ts';
import { startServerWith } from '../../support/impatient-server.ts';
import { until } from '../../support/until.ts';
import { startChatModel, type Call, type Step } from '../built-in-agent/chat-model.ts';
import { ANA, type Run, type Setup } from '../workflow-agent/world.ts';
import { Offboarding } from './offboarding.ts';

// A step adds 15 events to its agent's history. The default is 4,096.
const SHORT_HISTORIES = 'limit.historyCount.suggestContinueAsNew=60';

const model = await startChatModel();
const server = await startServerWith(inject('temporalBinary'), 'activity.enableStandalone=true', SHORT_HISTORIES);
const folder = mkdtempSync(path.join(tmpdir(), 'long-plan-'));
const world = new Offboarding();

beforeAll(async () => {
  const keys = `k1:${randomBytes(32).toString('hex')}`;
  const bundle = path.join(folder, 'bundle.js');
  writeFileSync(bundle, ((await loadWorkflowBundle(folder, PREBUILT[1]!)) as { code: string }).code);
  const where = { address: server.address, namespace: 'default', bundle, env: { MANDATE_PAYLOAD_KEYS: keys } };
  await world.open({
    ...where,
    requiresEncryption: true,
    roles: ['worker', 'executor', 'models'],
    config: { model: model.settings },
  });
});
afterAll(async () => {
  await world.close();
  await server.stop();
  model.close();
  rmSync(folder, { recursive: true });
});

const revoke = (system: string, reason = ''): Call => [
  'revoke_access',
  { target: { employee: 'Jonas', system }, payload: { reason } },
];
const nameSystems = (count: number) => Array.from({ length: count }, (_, index) => `System ${index + 1}`);
const toEffect = (system: string) => `Revoke Jonas's access to ${system}`;

async function start(steps: Step[], setup: Setup = {}) {
  const job = model.addJob([...steps, 'He is leaving.', [['finish', { text: 'Done.' }]]]);
  const run = await world.start({ ...setup, agent: { workflow: 'built-in', objective: `Do ${job.name}.` } });
  await until('the explanation', () => job.steps.length === 1, 240);
  return { run, job, planId: await run.request() };
}

async function hasContinued({ agentId }: Run): Promise<boolean> {
  const [first] = (await world.mandate.client.workflow.getHandle(agentId).fetchHistory()).events ?? [];
  return Boolean(first?.workflowExecutionStartedEventAttributes?.continuedExecutionRunId);
}

it('runs each step once and in order while its agent continues as new, also after a reset', async () => {
  const systems = [...nameSystems(6), 'Unreachable', 'Last'];
  const { run } = await start([systems.map((system) => revoke(system))]);
  await run.decide('approve');
  const { draftId } = await run.action('needs_reconciliation', 120);
  expect(await hasContinued(run)).toBe(true);
  await run.reset({ workflowId: run.agentId });
  await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });

  expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Done.' });
  expect(await run.effects()).toEqual(systems.map(toEffect));
});

it('stops a plan whose run is cancelled after its agent has continued as new', async () => {
  const systems = [...nameSystems(6), 'Unreachable'].map((name) => name.replace('System', 'Tool'));
  const { run } = await start([[...systems, 'Never'].map((system) => revoke(system, 'Cancelled'))]);
  await run.decide('approve');
  await run.action('needs_reconciliation', 120);
  expect(await hasContinued(run)).toBe(true);
  await world.mandate.client.workflow.getHandle(runWorkflowId(run.id)).signal('cancel', { by: 'olga', reason: 'No.' });

  expect(await run.result()).toMatchObject({ status: 'cancelled' });
  expect(await run.effects()).toEqual(systems.map(toEffect));
});

it('still waits for an item that it has set aside after its agent has continued as new', async () => {
  const systems = ['Busy', ...nameSystems(6).map((name) => name.replace('System', 'Site'))];
  const calls = systems.map((system): Call => ['revoke_access', { ...revoke(system)[1], plan_item: system }]);
  const plan = { agent: true, exact: true, item: 'system', approval: ANA } as const;
  const { run, job } = await start([calls], { stage: { plan } });
  const agent = world.mandate.client.workflow.getHandle(run.agentId);
  await run.decide('approve');
  const { draftId } = await run.action('needs_reconciliation', 120);
  await until('the last site', async () => (await run.effects()).length === systems.length, 120);
  await until('the timer', async () => (await agent.fetchHistory()).events?.at(-1)?.timerStartedEventAttributes, 120);
  expect([await hasContinued(run), job.steps.length]).toEqual([true, 1]);

  await world.client.reconcile(draftId, { by: 'olga', outcome: 'happened' });
  await until('the next turn', () => job.steps.length === 0, 120);

  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await run.effects()).toEqual(systems.map(toEffect));
}, 300_000);

it('decides, runs and recovers a plan that is larger than a payload, even when compressed', async () => {
  const createText = () =>
    Array.from(randomBytes(70_000), (byte) => String.fromCodePoint(0x400 + (byte % 96))).join('');
  const words = () => createText().replaceAll(/.{7}/g, '$& ');
  const file = path.join(world.mandate.folder, 'mandate.db');
  const backup = backUp(file);
  const systems = nameSystems(18).map((name) => name.replace('System', 'Archive'));
  const { run, job, planId } = await start(
    systems.map((system) => [revoke(system, words())]),
    { approval: { ...ANA, editable: ['reason'] } },
  );
  const { action, digest } = await world.client.request(planId);
  expect(Buffer.byteLength(JSON.stringify(action))).toBeGreaterThan(2 * 2 ** 20);
  expect(readExactPlan(action)?.steps).toHaveLength(18);
  expect(JSON.stringify(job.requests.at(-1))).toContain('Archive 1\\"');

  const skip = Array.from({ length: 16 }, (_, index) => index + 2);
  await run.decide('approve', { edits: { skip, corrections: { 1: { reason: 'He has left.' } } }, digest });
  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await run.effects()).toEqual(['Archive 1', 'Archive 18'].map(toEffect));
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });

  const decided = (await run.state(planId))?.question?.approval;
  await world.mandate.rest();
  backup.restore();
  const { client, store } = world.mandate;
  const deps = { workflows: client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
  expect(await tryRecordingWorkflowEnd(approvalWorkflowId(planId), deps)).toBe(true);
  const recovered = (await run.state(planId))?.question?.approval;
  expect(recovered).toMatchObject({ status: 'approved', digests: decided?.digests });
  expect(recovered?.action).toEqual(decided?.action);
  expect(readExactPlan(recovered?.action)?.steps[0]?.action.payload).toEqual({ reason: 'He has left.' });
});
