import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { startModel } from '../agents/support/model.ts';
import { installNpmPackages } from '../support/npm-packages.ts';
import { installPythonPackages } from '../support/python.ts';
import { nodePackage } from '../support/verdaccio.ts';
import { createNodeApplication, createPythonApplication, type Application } from './application.ts';
import { INTEGRATIONS, PYTHON_INTEGRATIONS } from './integrations.ts';
import { Shop } from './shop.ts';
import { selectRepetitions } from '../support/repetitions.ts';

// It calls the tool and the amount in its prompt, and then repeats what it has read.
const model = await startModel((replies, request) => {
  const [, tool = '', amount] = /Call (\w+) with (\d+)/.exec(request) ?? [];
  if (replies > 0) return { text: model.results().join('\n') };
  return { id: `call_${randomUUID()}`, tool, input: { amount: Number(amount) } };
});
afterAll(() => model.close());

async function createWithNode(): Promise<Application> {
  const modules = await installNpmPackages(INTEGRATIONS);
  return { ...(await createNodeApplication(modules)), program: join(modules, nodePackage(), 'bin', 'node') };
}

const createWithPython = async () => createPythonApplication(await installPythonPackages(PYTHON_INTEGRATIONS));

// The activity `tool` has the option `forModel`, and `refund` does not.
describe.each(
  selectRepetitions([
    ['TypeScript', createWithNode, ['aiSdk', 'openAiAgents'], 'aiSdk'],
    ['Python', createWithPython, ['openAiAgents'], 'openAiAgents'],
  ]),
)("Temporal's integrations of agents in %s", (_, create, workflows, passesErrors) => {
  const shop = new Shop(create, 'agent-worker', { modelUrl: model.url });
  const start = (workflow: string, tool: string, amount: number) =>
    shop.startWorkflow(workflow, [tool, `Call ${tool} with ${amount}.`]);

  it.each([...workflows.map((each) => [each, 'tool']), [passesErrors, 'refund']])(
    '%s lets the model read the denial of %s',
    async (workflow = '', tool = '') => {
      const handle = await start(workflow, tool, 9_000);

      expect(await shop.finish(handle)).toEqual([expect.stringContaining('it is too much'), []]);
    },
  );

  it.each(workflows)('%s waits, and lets the model read the edit and the result', async (workflow) => {
    const handle = await start(workflow, 'tool', 250);
    await shop.approve(handle, { amount: 200 });

    expect(await shop.finish(handle)).toEqual([expect.stringMatching(/approver changed.*Refunded 200/s), ['200']]);
  });
});
