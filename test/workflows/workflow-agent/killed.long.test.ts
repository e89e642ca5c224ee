import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { bundleProgram } from '../../support/bundle-program.ts';
import { SHORT_LIVED } from '../../support/node-options.ts';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';
import { postStatus, scale, tool } from './model.ts';
import { ANA, bundleAgent, World } from './world.ts';

const world = new World();
beforeAll(() => world.open({ roles: [] }));
afterAll(() => world.close());

it('loops continue after both workers are killed, without repeating an effect or a model call', async () => {
  const { mandate, taskQueue, model } = world;
  const bundle = path.join(world.folder, 'bundle.js');
  await writeFile(bundle, (await bundleAgent()).code);
  const program = await bundleProgram(new URL('children/worker.ts', import.meta.url));
  const users = execa(
    process.execPath,
    [...SHORT_LIVED, program, mandate.address, mandate.namespace, taskQueue, bundle, model.url],
    { reject: false },
  );
  onTestFinished(() => void users.kill('SIGKILL'));
  const mandates = await startChildWorker(mandate, {
    roles: ['worker', 'executor'],
    env: { MANDATE_CONFIG: world.configFile },
  });
  onTestFinished(() => mandates.kill());

  const [waiting, parallel, between] = [
    await world.start({ approval: ANA }),
    await world.start({ approval: ANA }),
    await world.start(),
  ];
  (await waiting.next()).call(scale());
  (await parallel.next()).call(scale(), postStatus());
  (await (await between.next()).step(scale())).call(tool('waitForSignal'));
  await waiting.request();
  await parallel.request(await parallel.request());
  await until(
    'the end of the model call',
    async () => (await between.turn().describe()).raw.pendingActivities?.length === 0,
  );

  users.kill('SIGKILL');
  await Promise.all([users, mandates.kill()]);
  await between.turn().signal('proceed');
  await Promise.all([mandate.work(['worker', 'executor']), world.startWorker()]);

  await Promise.all([waiting.decide('approve'), parallel.decide('approve').then(() => parallel.decide('approve'))]);
  (await waiting.next()).call(postStatus());
  (await between.next()).call(postStatus());
  await waiting.decide('approve');
  const runs = [waiting, parallel, between];
  for (const run of runs) (await run.next()).finish();
  for (const run of runs) {
    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect((await run.effects()).sort()).toEqual(['post_status', 'scale']);
  }
  expect(runs.map(({ id }) => model.list(id).length)).toEqual([3, 2, 4]);
});
