import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../../support/python.ts';
import { ANA, World, type Setup } from './world.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/agents/workflow_agent.py', import.meta.url));

const REPLAN = { plan: { agent: true, exact: true, replan: true, approval: ANA } } as const;

const world = new World();
let worker: ChildProcess | undefined;
beforeAll(async () => {
  await world.open({ config: { workflows: [{ name: 'closeItem', taskQueue: 'ops' }] } });
  const env = { TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace };
  // Without TEMPORAL_DEBUG, a busy machine looks like a deadlock.
  worker = spawn(await installPythonPackages(PYTHON_FRAMEWORKS), ['-B', EXAMPLE], {
    env: { ...env, TEMPORAL_DEBUG: '1' },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
});
afterAll(async () => {
  worker?.kill('SIGKILL');
  await world.close();
});

function start(overrides: Setup['stage'] = {}, items?: string[]) {
  const stage = anAgentStage([], {
    agent: { id: 'closer', workflow: 'closeItem', objective: 'Close the item.' },
    actions: [{ kind: 'ledger_done', approval: ANA }],
    ...overrides,
  });
  if (items === undefined) return world.start({ request: aRunRequest([stage], { items: ['example'] }) });
  const inputs = { items: { type: 'list' as const, entries: { type: 'string' as const }, default: items } };
  return world.start({ request: aRunRequest([stage], { items: ['example', 'other'], inputs }) });
}

describe.concurrent('the Python example of a workflow agent', () => {
  it('reads why its action was rejected', async () => {
    const run = await start();
    await run.decide('reject', { reason: 'still broken' });

    expect(await run.turn().result()).toContain('still broken');
  });

  it('closes the item once, with only the approval of its exact plan', async () => {
    const run = await start({ plan: { agent: true, exact: true, approval: ANA } });
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'The items are closed.' });
    expect(await run.entries('draft.created')).toHaveLength(1);
  });

  it('ends with its answer when nothing is left for another plan', async () => {
    const run = await start(REPLAN, ['example', 'other']);
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'The items are closed.' });
    expect(await run.entries('item.closed')).toHaveLength(2);
  });

  it('clears its plan when a step is refused', async () => {
    const run = await start(REPLAN, ['example', 'not a name']);
    const { action } = await world.client.request(await run.request());

    expect(action.payload).toMatchObject({ steps: [] });
    expect(await run.turn().result()).toMatch(/Left out: .*example/);
  });

  it('plans, stores an output and closes the item', async () => {
    const run = await start({ plan: { agent: true, approval: ANA } });
    await run.decide('approve');
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'The items are closed.' });
    expect(await world.mandate.store.outputs.list({ run: run.id })).toContainEqual(
      expect.objectContaining({ name: 'note', content: { content: 'Close the item.' } }),
    );
  });
});
