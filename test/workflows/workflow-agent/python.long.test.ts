import { spawn, type ChildProcess } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS, PYTHON_SOURCE } from '../../support/python.ts';
import { ANA, World, type Setup } from './world.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/agents/workflow_agent.py', import.meta.url));
const MANUAL = new URL('../../../docs/reference/workflow-agents.md', import.meta.url);

const REPLAN = { plan: { agent: true, exact: true, replan: true, approval: ANA } } as const;

const world = new World();
const workers: ChildProcess[] = [];
beforeAll(async () => {
  const workflows = [
    { name: 'closeItem', taskQueue: 'ops' },
    { name: 'Ask', taskQueue: 'questions' },
  ];
  await world.open({ config: { workflows } });
  await startWorker(EXAMPLE);
});
afterAll(async () => {
  for (const worker of workers) worker.kill('SIGKILL');
  await world.close();
});

async function startWorker(file: string): Promise<void> {
  const env = { TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace };
  // Without TEMPORAL_DEBUG, a busy machine looks like a deadlock.
  const worker = spawn(await installPythonPackages(PYTHON_FRAMEWORKS), ['-B', file], {
    env: { ...env, TEMPORAL_DEBUG: '1', PYTHONPATH: [dirname(EXAMPLE), PYTHON_SOURCE].join(delimiter) },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  workers.push(worker);
}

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

  it('lists its items in one event, and leaves out only the one that is refused', async () => {
    const run = await start({ plan: { ...REPLAN.plan, item: 'item' } }, ['example', 'not a name', 'other']);
    const { action } = await world.client.request(await run.request());
    const { events } = await run.turn().fetchHistory();

    expect(action.payload).toMatchObject({ steps: [{ item: 'example' }, { item: 'other' }] });
    expect(events?.filter((event) => event.startChildWorkflowExecutionInitiatedEventAttributes)).toHaveLength(1);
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

it("asks a question with the manual's Python code, and gets the answer", async () => {
  const [, code = ''] = /```python\n(.*?)```/s.exec(await readFile(MANUAL, 'utf8')) ?? [];
  const file = join(world.folder, 'ask.py');
  await writeFile(
    file,
    `from workflow_agent import Client, ClientConfig, Worker, asyncio, send, workflow

@workflow.defn
class Ask:
    @workflow.run
    async def run(self, turn: dict) -> str:
        is_unclear = "The oldest" not in turn["prompt"]
${code.replaceAll(/^/gm, '        ')}
        return "It's already closed."

async def main():
    client = await Client.connect(**ClientConfig.load_client_connect_config())
    await Worker(client, task_queue="questions", workflows=[Ask]).run()

if __name__ == "__main__":
    asyncio.run(main())
`,
  );
  await startWorker(file);
  const run = await start({ ...REPLAN, agent: { id: 'closer', workflow: 'Ask', objective: 'Close the item.' } });

  expect(await world.client.request(await run.request())).toMatchObject({ isQuestion: true });
  await run.decide('approve', { reason: 'The oldest' });
  expect(await run.result()).toMatchObject({ status: 'completed', summary: "It's already closed." });
});
