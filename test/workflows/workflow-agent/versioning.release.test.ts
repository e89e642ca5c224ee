import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { createActivities } from './fixtures/activities.ts';
import { scale, tool, type Prompt } from './model.ts';
import { ANA, World } from './world.ts';

const deploymentName = randomUUID();
const world = new World();
beforeAll(() => world.open());
afterAll(() => world.close());

/** Starts a worker whose read tool returns its build, and routes new workflows to it. */
async function deploy(buildId: string): Promise<void> {
  await world.startWorker({
    activities: { ...createActivities(world.model.url), readMetrics: async () => buildId },
    workerDeploymentOptions: {
      useWorkerVersioning: true,
      version: { deploymentName, buildId },
      defaultVersioningBehavior: 'PINNED',
    },
  });
  const { client, namespace } = world.mandate;
  // Temporal refuses this until the worker has polled.
  await until('the new version', () =>
    client.workflowService
      .setWorkerDeploymentCurrentVersion({ namespace, deploymentName, buildId })
      .catch(() => undefined),
  );
  await until('the routing', async () => {
    const { versioningInfo } = await client.workflowService.describeTaskQueue({
      namespace,
      taskQueue: { name: world.taskQueue },
    });
    return versioningInfo?.currentDeploymentVersion?.buildId === buildId;
  });
}

const readBuild = (prompt: Prompt) => prompt.step(tool('readMetrics'));

it('starts each turn on the current build, and finishes a pinned turn on its own', async () => {
  await deploy('first');
  const run = await world.start({ approval: ANA, stage: { plan: { agent: true, approval: ANA } } });
  const planning = await readBuild(await run.next());
  planning.finish('Add servers.');
  await deploy('second');
  await run.decide('approve');

  const executing = await readBuild(await run.next());
  executing.call(scale());
  await run.request();
  await deploy('third');
  await run.decide('approve');
  const finishing = await readBuild(await run.next());
  finishing.finish();

  expect([planning, executing, finishing].flatMap(({ results }) => results)).toEqual(['first', 'second', 'second']);
  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await run.effects()).toEqual(['scale']);
});
