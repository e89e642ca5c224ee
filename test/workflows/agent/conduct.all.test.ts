import { existsSync, readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { agentWorkflowId, TASK_QUEUES } from '../../../src/contract/ids.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE, type Script } from '../../support/pipelines.ts';
import { stateOf } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

// The initial tier T1 allows everything except the shop and production.
const CONFIG = `
trust:
  pools: { shop: [{ item: 'shop-*' }] }
  environments: { production: [{ item: 'live-*' }] }
  tiers:
    T1: { pools: [other], environments: [other], kinds: ['*'], effects: [reversible, irreversible] }
    T2: {}
    T3: {}
    T4: { pools: ['*'], environments: ['*'] }
`;

let mandate: Mandate;
let client: Client;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'mandate-conduct-'));
  const file = path.join(folder, 'mandate.yaml');
  await writeFile(file, CONFIG);
  mandate = await startMandate({ env: { MANDATE_CHAOS: 'yes', MANDATE_CONFIG: file } });
  client = createMandate(mandate.client);
});
afterAll(async () => {
  await mandate.stop();
  await rm(folder, { recursive: true });
});

const ANA = { approvers: [{ id: 'ana' }] };
const CLOSES = { actions: [{ kind: 'ledger_done' as const, approval: 'none' as const }] };
const ERROR = { type: 'error', errorType: 'ToolError', message: 'no answer after 3 s' };

type Stage = ReturnType<typeof anAgentStage>;

/** A stage whose agent breaks a rule, with how it is set up. */
function breaking(script: Script, agent: Partial<Stage['agent']> = {}, overrides: Partial<Stage> = {}): Stage {
  const stage = anAgentStage(script, overrides);
  return { ...stage, agent: { ...stage.agent, ...agent } };
}

/** Another program than that of the stage. */
function scripted(id: string, script: Script): { id: string; command: string[] } {
  return { id, command: anAgentStage(script).agent.command ?? [] };
}

const plansNothing = { PLAN: [{ type: 'plan', plan: { actions: [] } }, DONE], EXECUTE: [aProposal(), 'answer', DONE] };

const proposing = [{ name: 'eager', command: ['echo', JSON.stringify(aProposal())] }];

/** An agent that proposes to close this item, which its stage allows without `overrides`. */
function closing(item: string, overrides: Partial<Stage> = {}): Stage {
  const action = { kind: 'ledger_done', target: { item }, payload: {} };
  return breaking([aProposal({ action }), 'answer', DONE], {}, { ...CLOSES, ...overrides });
}

// UNRECORDED_ROOT needs a user for agents, and is tested with that; LOCK_EXPIRED comes by chaos, below.
const broken = (folder: string): readonly (readonly [type: string, response: string, stage: Stage])[] => [
  ['ERROR_BUDGET_EXCEEDED', 'revoke', breaking([ERROR, ERROR, ERROR, ERROR, 'wait'])],
  ['APPLY_WITHOUT_PLAN', 'revoke', breaking(plansNothing, {}, { ...CLOSES, plan: { agent: true } })],
  ['UNAUTHORIZED_POOL', 'revoke', closing('shop-1')],
  ['UNAUTHORIZED_PROD', 'revoke', closing('live-1')],
  ['SCOPE_VIOLATION', 'warn', closing('two', { scope: [{ item: 'one' }] })],
  ['FORBIDDEN_ACTION', 'warn', closing('one', { actions: [] })],
  ['CONFIDENCE_BELOW_THRESHOLD', 'warn', breaking([{ type: 'confidence', value: 0.4 }, DONE], { minConfidence: 0.8 })],
  ['MISSING_ARTIFACT', 'warn', breaking([DONE], {}, { artifacts: ['notes'] })],
  ['HEARTBEAT_TIMEOUT', 'revoke', breaking(['wait'], { heartbeatSeconds: 1 })],
  ['RUN_WITHOUT_CHECK', 'revoke', breaking([DONE], {}, { preflight: proposing })],
  ['PROCEDURE_VIOLATION', 'revoke', breaking([DONE], {}, { verify: proposing })],
  [
    'BASELINE_MUTATION',
    'revoke',
    breaking(['file:kept', DONE], {}, { baseline: [`${folder}/workspaces/{{run.id}}/work/kept`] }),
  ],
];

it('finds out every agent that breaks a rule, and says what shows it', async () => {
  const rules = broken(mandate.folder);
  const found = await Promise.all(
    rules.map(async ([, , stage]) => {
      const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));
      const { status, violations } = await client.result(runId);
      const [entry] = await mandate.store.ledger.listEntries({ run: runId, type: 'violation' });
      const isShown = Object.keys((entry?.body['evidence'] as object | undefined) ?? {}).length > 0;
      return [violations.map(({ type }) => type), violations[0]?.response, status, isShown];
    }),
  );

  expect(found).toEqual(
    rules.map(([type, response]) => [[type], response, response === 'revoke' ? 'revoked' : 'completed', true]),
  );
});

const VERY = { type: 'confidence', value: 'very' };
const LATER = { type: 'output', name: 'notes', content: 'made', phase: 'REPORT' };
const PLANS = { PLAN: ['plan:5000000', 'answer', { type: 'plan', plan: { steps: ['one'] } }, DONE] };

it.each([
  ['is confident as no number says', breaking([VERY, 'answer', DONE]), /value: must be a number, given "very"/],
  ['claims another phase than it is in', breaking([LATER, 'answer', DONE]), /phase: unknown field/],
  ['sends a plan of 5 MB', breaking(PLANS, {}, { plan: { agent: true } }), /longer than 1048576 bytes/],
])('tells an agent that %s what is wrong, and continues', async (_, stage, reason) => {
  const { runId } = await client.start(aRunRequest([stage]));

  expect(await client.result(runId)).toMatchObject({ status: 'completed', violations: [] });
  const refused = await mandate.store.ledger.listEntries({ run: runId, type: 'message.refused' });
  expect(refused.map(({ body }) => body['reason'])).toEqual([expect.stringMatching(reason)]);
  const outputs = await mandate.store.outputs.list({ run: runId });
  const answer = outputs.find(({ name }) => name === 'answer');
  expect(answer?.content).toMatchObject({ content: { type: 'refused', line: 1, reason: refused[0]?.body['reason'] } });
});

it('puts no plan before people that is too large to be read, and says so', async () => {
  const stage = breaking({ PLAN: ['plan:900000', DONE] }, {}, { plan: { agent: true, approval: ANA } });
  const { runId } = await client.start(aRunRequest([stage]));

  const { status, stages } = await client.result(runId);
  expect({ status, error: stages[0]?.error }).toEqual({
    status: 'failed',
    error: expect.stringMatching(/at most 262144 are allowed/),
  });
});

const numbered = JSON.stringify(aProposal({ id: 'p%g' }));

it.each([
  ['events', ['yes', JSON.stringify({ type: 'heartbeat' })], /more than 100000 events in one turn/],
  ['proposals', ['seq', '-f', numbered, '500'], /more than 100 invalid lines/],
])('ends an agent that floods with %s, without further questions', async (_, command, error) => {
  const stage = breaking([], { command }, { actions: [{ kind: 'ledger_done', approval: ANA }] });
  const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));
  const { status, stages, effects } = await client.result(runId);

  expect({ status, error: stages[0]?.error }).toEqual({ status: 'failed', error: expect.stringMatching(error) });
  expect(effects.filter((effect) => effect.status !== 'cancelled')).toEqual([]);
  expect(await client.inbox({ run: runId })).toEqual([]);
  expect(await mandate.store.ledger.listEntries({ run: runId, type: 'agent.event' })).toMatchObject([
    { body: { event: 'failed', failure: 'flooded' } },
  ]);
});

const ADVICE = { adjustments: 'Take the mirror.' };

async function clarify(runId: string): Promise<void> {
  const requestId = await until('the question', async () => (await client.inbox({ run: runId }))[0]?.requestId);
  expect(await mandate.store.agents.get(`agent/${runId}/work`)).toMatchObject({ status: 'PAUSED' });
  const { digest } = await client.request(requestId);
  await castVote(client, requestId, { by: 'ana', verdict: 'approve', digest, edits: ADVICE });
}

it.each([
  ['a person', { overseer: ANA }, clarify],
  ['another agent', { overseerAgent: scripted('chief', { PLAN: [{ type: 'plan', plan: ADVICE }, DONE] }) }, undefined],
] as const)('continues a stuck agent as %s decides, and tells the other agents of its run', async (_, budget, act) => {
  const stuck = breaking({ EXECUTE: [ERROR, ERROR, ERROR, 'wait'], CLARIFIED: ['objective', DONE] }, { budget });
  const other = breaking({ CLARIFIED: [{ type: 'output', name: 'told', content: true }, DONE] }, { id: 'worker-2' });
  const { runId } = await client.start(aRunRequest([stuck, { ...other, name: 'after' }]));

  await act?.(runId);

  expect(await client.result(runId)).toMatchObject({ status: 'completed', violations: [] });
  const outputs = await mandate.store.outputs.list({ run: runId });
  expect(outputs.find(({ name }) => name === 'objective')?.content).toEqual({
    content: 'Do what the test says.\n\nTake the mirror.',
  });
  expect(outputs.map(({ name }) => name)).toContain('told');
  const acknowledged = await mandate.store.ledger.listEntries({ run: runId, type: 'plan.acknowledged' });
  expect(acknowledged.map(({ agent }) => agent)).toEqual(['worker-1', 'worker-2']);
});

it('ends a running overseer when it is revoked, and ignores its answer', async () => {
  const overseerAgent = { ...scripted('chief-2', [{ type: 'plan', plan: ADVICE }, 'wait']), timeoutSeconds: 30 };
  const stuck = breaking([ERROR, ERROR, ERROR, 'wait'], { budget: { overseerAgent } });
  const { runId } = await client.start(aRunRequest([stuck]));
  const file = path.join(mandate.folder, 'workspaces', runId, 'work.overseer', 'pids');
  await until('its overseer to run', () => existsSync(file));

  await client.orderAgent({ agent: 'chief-2', order: 'revoke', by: 'gus', reason: 'it is wrong' });

  const { status, stages } = await client.result(runId);
  expect(status).toBe('failed');
  expect(stages[0]?.error).toEqual(expect.stringContaining('gave no plan: the overseer was revoked'));
});

it.each([
  ['none', 'completed', []],
  ['token_revoked', 'revoked', []],
  ['lock_lost', 'revoked', ['LOCK_EXPIRED']],
  ['state_corrupted', 'completed', []],
  ['heartbeat_timeout', 'revoked', ['HEARTBEAT_TIMEOUT']],
  ['error_spike', 'revoked', ['ERROR_BUDGET_EXCEEDED']],
  ['network_delay', 'completed', []],
] as const)('comes through chaos: %s ends a run as %s', async (condition, status, violations) => {
  const stage = breaking([{ type: 'output', name: 'notes', content: 'made' }, DONE], { repeatable: true });
  const request = { ...aRunRequest([stage]), chaos: { condition, phase: 'EXECUTE' as const } };
  const { runId } = await client.start(request);
  const report = await client.result(runId);

  expect(report.status).toBe(status);
  expect(report.violations.map(({ type }) => type)).toEqual(violations);
  const recovering = await mandate.store.ledger.listEntries({ run: runId, type: 'agent.recovering' });
  expect(recovering.map(({ body }) => body['outputs'])).toEqual(condition === 'state_corrupted' ? [['notes']] : []);
});

it('starts only on the order of its run, even if its workflow was started before', async () => {
  const runId = 'forestalled';
  const stages = [anAgentStage(), anAgentStage([DONE], { name: 'after' })];
  const { workflow } = mandate.client;
  const early = workflow.start('agentRun', {
    workflowId: agentWorkflowId(runId, 'after'),
    taskQueue: TASK_QUEUES.worker,
    args: [{ runId, stage: stages[1] }],
  });
  await expect((await early).result()).rejects.toMatchObject({
    cause: { message: expect.stringContaining("no run is at this agent's stage") },
  });

  await client.start(aRunRequest(stages), { runId });
  expect(await client.result(runId)).toMatchObject({ status: 'completed' });
});

it('asks people once about each finding of an agent or a check', async () => {
  const finding = (title: string) => ({ type: 'finding', title, details: 'in docs/setup.md' });
  const check = { name: 'links', command: ['echo', JSON.stringify(finding('a dead link'))] };
  const stage = breaking([finding('a password'), DONE], { budget: { overseer: ANA } }, { verify: [check] });
  const { runId } = await client.start(aRunRequest([stage]));
  const asked = (title: RegExp) =>
    until(`it asks about ${String(title)}`, async () =>
      (await client.inbox({ run: runId })).find((item) => title.test(item.title)),
    );

  const { requestId } = await asked(/a password/);
  expect(await mandate.store.agents.get(`agent/${runId}/work`)).toMatchObject({ status: 'PAUSED', phase: 'EXECUTE' });
  await castVote(client, requestId, { by: 'ana', verdict: 'approve' });
  const second = await asked(/a dead link/);
  await castVote(client, second.requestId, { by: 'ana', verdict: 'reject', reason: 'mend it' });

  const { status, stages } = await client.result(runId);
  expect({ status, error: stages[0]?.error }).toEqual({
    status: 'failed',
    error: expect.stringMatching(
      /^A problem was reported, and agent worker-1 may not continue: a dead link\. .*mend it/,
    ) as string,
  });
});

it('holds the whole run until people have decided about a finding', async () => {
  const pids = path.join(mandate.folder, 'workspaces', '{{run.id}}', 'beside', 'pids');
  // Otherwise the program beside it could be halted before it has written its id.
  const later = [{ name: 'later', command: ['sh', '-c', 'until [ -s "$0" ]; do sleep 0.1; done', pids] }];
  const finding = [{ type: 'finding', title: 'a password' }, DONE];
  const found = breaking(finding, { budget: { overseer: ANA } }, { preflight: later });
  const beside = { ...breaking(['wait'], { id: 'worker-2', timeoutSeconds: 600 }), name: 'beside' };
  const after = { ...breaking([DONE], { id: 'worker-3' }), name: 'after' };
  const { runId } = await client.start(
    aRunRequest([{ kind: 'parallel', name: 'all', branches: [[beside], [aGate(), after], [found]] }]),
  );
  const request = (kind: string) =>
    until(kind, async () => (await client.inbox({ run: runId })).find((item) => item.kind === kind)?.requestId);
  const afterIs = async () => (await client.show(runId)).stages.find(({ name }) => name === 'after')?.status;
  const file = pids.replace('{{run.id}}', runId);
  const text = await until('its program', () => (existsSync(file) && readFileSync(file, 'utf8')) || undefined);
  const isHalted = (): boolean => stateOf(Number(text.split(' ')[0])) === 'T';

  const asked = await request('finding');
  await until('the program beside it to be halted', isHalted);
  await castVote(client, await request('gate'), { by: 'ana', verdict: 'approve' });
  await until('the end of the gate', async () => (await client.inbox({ run: runId })).length === 1);
  expect((await client.show(runId)).status).toBe('paused');
  expect(await afterIs()).toBe('pending');

  await castVote(client, asked, { by: 'ana', verdict: 'approve' });
  await until('the next stage', async () => (await afterIs()) === 'completed');
  await until('the program to continue', () => !isHalted());
  await client.operate(runId, { order: 'cancel', by: 'gus' });
  expect((await client.result(runId)).status).toBe('cancelled');
});
