import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { TASK_QUEUES } from '../../../src/contract/ids.ts';
import { aRunRequest, anAgentStage } from '../../support/pipelines.ts';
import { startScriptedTask } from '../../support/scripted-task.ts';
import { tokenFor } from '../../support/tokens.ts';
import { Run, World } from '../workflow-agent/world.ts';
import { ChatServer } from './chat-server.ts';

const chat = new ChatServer();
beforeAll(() => chat.listen());
afterAll(() => chat.close());

/** A user's worker whose workflow uses `runToolLoop`. */
async function openWithOwnLoop(world: World, config: object, options: Parameters<World['open']>[0]): Promise<void> {
  const workflows = [{ name: 'builtInAgent', taskQueue: world.taskQueue }];
  await world.open({ config: { workflows, ...config }, ...options });
  await world.startWorker({ workflowBundle: { codePath: inject('workflowBundle') } });
}

function aStage(agent: object) {
  const objective = `Look after ${randomUUID()}.`;
  const stage = anAgentStage([], { agent: { id: 'oncall', workflow: 'built-in', objective, ...agent } });
  return { objective, request: aRunRequest([stage]) };
}

describe('where proofs are required', () => {
  const world = new World();
  beforeAll(() =>
    openWithOwnLoop(
      world,
      { model: { url: chat.url, name: 'small' }, operators: [{ id: 'gus' }] },
      { env: { MANDATE_TRUST_NAMESPACE: 'no' }, roles: ['worker', 'models'] },
    ),
  );
  afterAll(() => world.close());

  it.each([{ workflow: 'built-in' }, { workflow: 'builtInAgent', model: 'default' }])(
    'refuses an unproven start of %j',
    async (agent) => {
      await expect(world.client.start(aStage(agent).request)).rejects.toThrow("Mandate's models need a proof");
    },
  );

  it("calls no model for an unproven workflow that hasn't declared one", async () => {
    const { objective, request } = aStage({ workflow: 'builtInAgent' });

    const { stages } = await world.client.result((await world.client.start(request)).runId);

    expect(stages[0]?.error).toContain("Mandate's models need a proof");
    expect(chat.list(objective)).toEqual([]);
  });

  it.each(['built-in', 'builtInAgent'])('calls the model for a proven start of %s', async (workflow) => {
    const client = createMandate(world.mandate.client, { token: await tokenFor(world.mandate.store, 'gus') });
    const { objective, request } = aStage({ workflow });
    const { runId } = await client.start(request);

    (await chat.next(objective)).call('finish', { text: 'All is well.' });

    expect(await client.result(runId)).toMatchObject({ status: 'completed' });
  });
});

describe('with several models', () => {
  const world = new World();
  const folder = mkdtempSync(path.join(os.tmpdir(), 'model-keys-'));
  beforeAll(async () => {
    writeFileSync(path.join(folder, 'key'), 'key-in-a-file\n');
    vi.stubEnv('ANTHROPIC_API_KEY', 'key-in-a-variable');
    vi.stubEnv('ANTHROPIC_AUTH_TOKEN', undefined);
    vi.stubEnv('ANTHROPIC_AUTH_TOKEN_FILE', path.join(folder, 'key'));
    const model = { url: chat.url, name: 'small', apiKey: '${ANTHROPIC_API_KEY}' };
    const large = { url: chat.url, name: 'large', apiKey: '${ANTHROPIC_AUTH_TOKEN}' };
    await openWithOwnLoop(world, { model, models: { large } }, { roles: ['worker', 'executor', 'agents', 'models'] });
  });
  afterAll(async () => {
    await world.close();
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });

  it.each([
    [undefined, 'small', 'key-in-a-variable'],
    ['large', 'large', 'key-in-a-file'],
  ])('calls the model %s with its own key', async (model, name, key) => {
    const { objective, request } = aStage(model ? { model } : {});
    await world.client.start(request);

    const asked = await chat.next(objective);
    asked.call('finish', { text: 'All is well.' });

    expect(JSON.parse(asked.body)).toMatchObject({ model: name });
    expect(asked.authorization).toBe(`Bearer ${key}`);
  });

  it.each(['tiny', 'openai/gpt', 'http://127.0.0.1:9/v1', 'constructor'])('refuses the model %s', async (model) => {
    await expect(world.client.start(aStage({ model }).request)).rejects.toThrow('one of its names: large, default');
  });

  it("refuses a budget for a workflow that hasn't declared one of Mandate's models", async () => {
    const budget = { maxTokens: 100_000 };

    await expect(world.client.start(aStage({ workflow: 'builtInAgent', budget }).request)).rejects.toThrow(
      'can only limit the model calls that it makes',
    );
    await expect(
      world.client.start(aStage({ workflow: 'builtInAgent', model: 'large', budget }).request),
    ).resolves.toHaveProperty('runId');
  });

  it('refuses a budget in dollars for a model without a price', async () => {
    await expect(world.client.start(aStage({ budget: { maxUsd: 5 } }).request)).rejects.toThrow('budget.maxUsd');
  });

  it('calls no model for an agent that a client starts outside a run', async () => {
    const { objective, request } = aStage({});
    const { runId } = await world.client.start(request);
    (await chat.next(objective)).call('finish', { text: 'All is well.' });
    await world.client.result(runId);
    const { workflow } = world.mandate.client;
    const history = await new Run(world, runId).turn().fetchHistory();
    const packet = JSON.parse(
      String(history.events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[0]?.data),
    );

    const copy = workflow.execute('builtInAgent', {
      taskQueue: TASK_QUEUES.worker,
      workflowId: randomUUID(),
      args: [packet],
    });

    await expect(copy).rejects.toMatchObject({ cause: { cause: { type: 'InvalidInput' } } });
    expect(chat.list(objective)).toHaveLength(1);
  });

  it("fails a command agent that asks for a model's key", async () => {
    const stage = anAgentStage();
    const request = aRunRequest([{ ...stage, agent: { ...stage.agent, environment: ['ANTHROPIC_API_KEY'] } }]);

    const { stages } = await world.client.result((await world.client.start(request)).runId);

    expect(stages[0]?.error).toMatch(/can't start.*ANTHROPIC_API_KEY/);
  });

  it("gives a coding agent the key from its variable, and not the one from Mandate's file", async () => {
    const seen = path.join(folder, 'seen');
    const script = `echo "$ANTHROPIC_API_KEY/$ANTHROPIC_AUTH_TOKEN" > '${seen}'; echo 2 > cart.js; say Rounded`;

    await (await startScriptedTask(world.mandate, [script])).nextRequest();

    expect(readFileSync(seen, 'utf8')).toBe('key-in-a-variable/\n');
  });
});
