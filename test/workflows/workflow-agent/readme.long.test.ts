import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import type { WorkflowHandle } from '@temporalio/client';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { listBlocks } from '../../agents/support/readme-agent.ts';
import { until } from '../../support/until.ts';
import { Run, World } from './world.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const [AGENT = '', CLIENT = ''] = listBlocks('ts');

/** What the README leaves to its reader. */
const ACTIVITIES = `import { proxyActivities } from '@temporalio/workflow';
const { readMetrics, askModel } = proxyActivities({ startToCloseTimeout: '1 minute' });
`;

const world = new World();
beforeAll(() => world.open());
afterAll(() => world.close());

async function startReadmeWorker() {
  const workflowsPath = join(world.folder, 'workflows.ts');
  await symlink(join(ROOT, 'node_modules'), join(world.folder, 'node_modules'));
  await writeFile(workflowsPath, ACTIVITIES + AGENT.replace('mandate-tools/turn', join(ROOT, 'src/turn.ts')));
  await world.startWorker({
    workflowBundle: await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') }),
    activities: {
      readMetrics: async () => ({ service: 'web-4711' }),
      askModel: async (prompt: string, actions: { kind: string }[], target: object) => ({
        kind: actions[0]?.kind,
        target,
        payload: { why: prompt.slice(0, 40) },
      }),
    },
  });
}

it("executes the action of the README's workflow agent once its client has approved it", async () => {
  await startReadmeWorker();
  const incident = new Run(world, 'incident-17');
  async function waitForRequest(run: WorkflowHandle) {
    await until('the request', async () => (await run.query<unknown[]>('openRequests'))[0]);
    expect(await incident.effects()).toEqual([]);
  }
  const code = CLIENT.replace('await run.signal', 'await waitForRequest(run);\n$&');
  const runClient = compileFunction(`return (async () => {${code}return report;})();`, ['client', 'waitForRequest']);

  const report = await runClient(world.mandate.client, waitForRequest);

  expect(report).toMatchObject({ runId: incident.id, status: 'completed' });
  expect(await incident.effects()).toEqual(['scale']);
});
