import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE, type Script } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

const CLOSES = { actions: [{ kind: 'ledger_done' as const, approval: 'none' as const }] };
const closing = (item: string): unknown =>
  aProposal({ action: { kind: 'ledger_done', target: { item }, payload: {} } });

function aStage(name: string, repeatable: boolean, script: Script): ReturnType<typeof anAgentStage> {
  const stage = anAgentStage(script, { name, ...CLOSES });
  return { ...stage, agent: { ...stage.agent, id: `${name}-1`, repeatable } };
}

async function untilAtWork(runId: string, stage: string): Promise<void> {
  await until('its program', () => existsSync(path.join(mandate.folder, 'workspaces', runId, stage, 'pids')));
}

async function untilAsked(run: string): Promise<string> {
  return until('a request', async () => (await client.inbox({ run }))[0]?.requestId);
}

async function outputsOf(run: string, stage: string): Promise<Record<string, unknown>> {
  const outputs = await mandate.store.outputs.list({ run, stage });
  return Object.fromEntries(outputs.map(({ name, content }) => [name, (content as { content: unknown }).content]));
}

it('ends the turn of a redirected agent, and starts the next one with its new objective', async () => {
  const script = {
    EXECUTE: [closing('one'), 'answer', 'wait'],
    CLARIFIED: ['objective', closing('two'), 'answer', DONE],
  };
  const { runId } = await client.start(aRunRequest([aStage('work', true, script)], { items: ['one', 'two'] }));
  await untilAtWork(runId, 'work');

  const order = { order: 'redirect' as const, by: 'olga', reason: 'the plan has changed' };
  const answer = await client.operate(runId, { ...order, objective: 'Close two.', scope: 'item=two' });
  const { status } = await client.result(runId);

  expect(answer).toMatchObject({
    outcome: 'accepted',
    message: expect.stringMatching(/^Agent work-1 will end its turn/),
  });
  expect(status).toBe('completed');
  expect(await outputsOf(runId, 'work')).toMatchObject({
    objective: 'Close two.\n\nScope: item=two',
    // It has the number of the proposal in the turn before, but another action.
    answer: { proposal: 'p1', outcome: 'completed' },
  });
  expect((await mandate.recorded(runId)).filter((type) => type === 'item.closed')).toHaveLength(2);
  const [entry] = await mandate.store.ledger.listEntries({ run: runId, type: 'plan.clarified' });
  expect(entry).toMatchObject({
    agent: 'work-1',
    body: { by: ['olga'], reason: 'the plan has changed', objective: 'Close two.', scope: 'item=two' },
  });
});

it("doesn't run an approved action outside a redirect's scope, and asks nobody about later ones", async () => {
  const actions = [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }];
  const close = (item: string) => [
    aProposal({ id: item, action: { kind: 'ledger_done', target: { item }, payload: {} } }),
    'answer',
  ];
  const stage = { ...aStage('scoped', false, [...['one', 'two', 'three'].flatMap(close), DONE]), actions };
  const { runId } = await client.start(aRunRequest([stage], { items: ['one', 'two', 'three'] }));
  const first = await untilAsked(runId);
  await client.operate(runId, { order: 'redirect', by: 'olga', scope: 'item=th*\nitem=four' });
  await client.operate(runId, { order: 'redirect', by: 'olga', adjustments: 'Hurry.' });
  await castVote(client, first, { by: 'ana', verdict: 'approve' });
  const next = await until('a request', async () =>
    (await client.inbox({ run: runId })).find(({ requestId }) => requestId !== first),
  );
  await castVote(client, next.requestId, { by: 'ana', verdict: 'approve' });
  const { effects, violations } = await client.result(runId);

  expect(effects).toMatchObject([{ errorCause: { code: 'out_of_scope' } }, { status: 'completed' }]);
  expect(violations).toMatchObject([{ type: 'SCOPE_VIOLATION' }]);
  const closed = await mandate.store.ledger.listEntries({ run: runId, type: 'item.closed' });
  expect(closed).toMatchObject([{ body: { item: 'three' } }]);
});

it.each(['docs/ only', 'only where item=one', 'item=one,item=two', 'item='])(
  'refuses the scope "%s"',
  async (scope) => {
    const ordering = client.operate('any', { order: 'redirect', by: 'olga', scope });

    await expect(ordering).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringContaining('--adjust'),
    });
  },
);

it('tells an agent that may not start twice with the answer to its next proposal', async () => {
  const actions = [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }];
  const stage = { ...aStage('once', false, [closing('one'), 'answer', DONE]), actions };
  const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));
  const request = await untilAsked(runId);
  const answer = await client.operate(runId, { order: 'redirect', by: 'olga', adjustments: 'Keep it short.' });
  await castVote(client, request, { by: 'ana', verdict: 'approve' });

  expect((await client.result(runId)).status).toBe('completed');
  expect(answer).toMatchObject({ outcome: 'accepted', message: expect.stringMatching(/is not repeatable/) });
  expect(await outputsOf(runId, 'once')).toMatchObject({
    answer: { outcome: 'completed', clarifiedPlans: [{ agentId: 'once-1', adjustments: 'Keep it short.' }] },
  });
  expect(await mandate.recorded(runId)).toContain('plan.acknowledged');
});

it('starts another turn if the program ends just after the order', async () => {
  const go = path.join(mandate.folder, 'go');
  const program = `read -r packet
    case "$packet" in
      *clarifiedPlans*) echo '{"type":"output","name":"again","content":true}' ;;
      *) until [ -e "$0" ]; do sleep 0.01; done ;;
    esac
    echo '{"type":"done"}'`;
  const stage = aStage('work', true, []);
  const agent = { ...stage.agent, command: ['sh', '-c', program, go] };
  const { runId } = await client.start(aRunRequest([{ ...stage, agent }]));
  const id = agentWorkflowId(runId, 'work');
  await until('its program', async () => (await mandate.store.agents.get(id))?.program?.isStarted);

  await client.operate(runId, { order: 'redirect', by: 'olga', objective: 'Close two.' });
  writeFileSync(go, '');

  expect((await client.result(runId)).status).toBe('completed');
  expect(await outputsOf(runId, 'work')).toMatchObject({ again: true });
});

it('refuses instructions for an agent that has finished its work', async () => {
  const verified = path.join(mandate.folder, 'verified');
  const verify = [{ name: 'slow', command: ['sh', '-c', 'until [ -e "$0" ]; do sleep 0.1; done', verified] }];
  const { runId } = await client.start(aRunRequest([{ ...aStage('work', true, [DONE]), verify }]));
  const phase = async () => (await client.show(runId)).phase;
  await until('its checks', async () => (await phase()) === 'VERIFY');

  const answer = await client.operate(runId, { order: 'redirect', by: 'olga', objective: 'Close two.' });
  writeFileSync(verified, '');

  expect(answer).toMatchObject({ outcome: 'Invalid', message: expect.stringMatching(/agents have finished/) });
  expect((await client.result(runId)).status).toBe('completed');
});

it('says which agents can be redirected', async () => {
  const stages = [aGate(), aStage('once', false, [closing('one'), 'answer', DONE])];
  const { runId } = await client.start(aRunRequest(stages, { items: ['one'] }));
  const request = await untilAsked(runId);
  const redirect = (its: object) =>
    client.operate(runId, { order: 'redirect', by: 'olga', adjustments: 'Hurry.', ...its });
  const unnamed = await redirect({});
  const unknown = await redirect({ stage: 'twice' });
  const early = await redirect({ stage: 'once' });
  await castVote(client, request, { by: 'ana', verdict: 'approve' });
  await client.result(runId);
  const late = await redirect({});

  expect(unnamed).toMatchObject({
    outcome: 'Invalid',
    message: 'No agent is working. Choose a stage with --stage: once',
  });
  expect(unknown).toMatchObject({
    outcome: 'Invalid',
    message: expect.stringMatching(/^Stage "twice" has no agent .*\. Choose from: once$/),
  });
  expect(early).toMatchObject({
    outcome: 'accepted',
    message: 'Agent once-1 will receive the instructions when stage once starts.',
  });
  expect(late.outcome).toBe('AlreadyEnded');
});
