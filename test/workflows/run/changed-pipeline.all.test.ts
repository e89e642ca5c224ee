import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { NativeConnection } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { createWorkers } from '../../../src/worker/create-workers.ts';
import { describeHost } from '../../../src/worker/host.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { PageWorld } from '../../support/page-world.ts';
import { until } from '../../support/until.ts';
import { tool } from '../workflow-agent/model.ts';
import { Run, World } from '../workflow-agent/world.ts';

const JOB = {
  name: 'ops',
  workflow: 'oncall',
  objective: 'Checkout is slow.',
  actions: ['scale', 'post_status'],
  approvers: ['ana'],
};
const WITHOUT_SCALE = { ...JOB, actions: ['post_status'] };
const SCALE = tool('scale', { target: { service: 'shop' }, payload: { add: 2, why: 'slow' } });
const POST = tool('post_status', { target: { service: 'shop' }, payload: { text: 'We are on it' } });

const world = new World();
beforeAll(async () => {
  const config = { pipelines: [{ name: 'ops', file: 'ops.json' }] };
  await world.open({ config, files: { 'ops.json': JSON.stringify(JOB) } });
  await world.startWorker();
});
afterAll(() => world.close());

const write = (job: object) => writeFile(path.join(world.folder, 'ops.json'), JSON.stringify(job));

async function deploy(job: object): Promise<void> {
  await world.mandate.rest(['worker']);
  await write(job);
  await world.mandate.work(['worker']);
}

async function start(job: object = JOB): Promise<Run> {
  await deploy(job);
  const runId = `ops-${randomUUID()}`;
  await world.client.start({ pipeline: 'ops', requester: 'gus' }, { runId });
  return new Run(world, runId);
}

async function plan(...calls: (typeof SCALE)[]): Promise<Run> {
  const run = await start();
  (await (await run.next()).step(...calls)).finish();
  await run.request();
  return run;
}

it('continues a run with the current pipeline, and says what has changed', async () => {
  const first = await plan(SCALE);
  await first.decide('reject');
  await first.result();
  await deploy({ ...JOB, objective: 'Search is slow.' });
  const cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
  onTestFinished(() => cli.remove());

  const again = new Run(world, `${first.id}-again`);
  const { stderr } = await cli.run(['run', '--of', first.id, '--run-id', again.id, '--as', 'gus', '--detach']);

  expect((await again.next()).turn.objective).toBe('Search is slow.');
  const change = 'stages.ops.agent.objective';
  expect(stderr).toContain(change);
  expect((await world.client.show(again.id)).pipelineChanges).toEqual([change]);
  const pages = new PageWorld(world.mandate.store);
  await pages.people('lea');
  expect(await (await pages.get(`/runs/${again.id}`, await pages.signIn('lea'))).text()).toContain(change);
  await world.client.operate(again.id, { order: 'cancel', by: 'gus', reason: 'seen' });
  expect((await cli.run(['follow', again.id])).stderr).toContain(change);
});

describe('a kind that has left the named pipeline', () => {
  const REFUSED = { status: 'verify_failed', errorCause: { code: 'out_of_scope' } };

  it("doesn't run as a step of a plan that was waiting, unlike the kinds that remain", async () => {
    const run = await plan(POST, SCALE);
    await write(WITHOUT_SCALE);
    const readSaved = async () => JSON.stringify((await world.mandate.store.accessSettings.getLimits())?.pipelines);
    await until('the change', async () => !(await readSaved()).includes('"scale"'));

    await run.decide('approve');
    (await run.next()).finish();

    expect((await run.result()).status).toBe('failed');
    expect(await run.effects()).toEqual(['post_status']);
    expect((await world.client.result(run.id)).effects[1]).toMatchObject(REFUSED);
  });

  it.each([
    ['in a plan', JOB],
    [
      'on its own',
      {
        name: 'ops',
        stages: [
          {
            kind: 'agent',
            name: 'work',
            agent: { id: 'oncall', workflow: 'oncall', objective: JOB.objective },
            actions: [{ kind: 'scale', approval: 'none' }],
          },
        ],
      },
    ],
  ])('is refused when it is proposed %s, so that nobody is asked', async (_, job) => {
    const run = await start(job);
    const prompt = await run.next();
    await deploy(WITHOUT_SCALE);

    (await prompt.step(SCALE)).finish();

    expect(await run.entries('proposal.refused')).toMatchObject([{ outcome: 'Denied' }]);
  });

  it("can't be ruled out while the pipeline has no valid version, so the step waits for the fix", async () => {
    const run = await plan(SCALE);
    const { accessSettings } = world.mandate.store;
    await world.mandate.rest(['worker']);
    await write({ ...JOB, actions: [] });
    await accessSettings.savePipelineVersion('ops', { file: world.mandate.config.pipelines[0]!.file });
    await world.mandate.work(['worker']);

    await run.decide('approve');
    await until('the wait', async () => (await world.client.show(run.id)).effects[0]?.deferred);
    expect(await run.effects()).toEqual([]);
    await deploy(JOB);

    (await run.next()).finish();
    expect(await run.effects()).toEqual(['scale']);
  });

  it("is known without the database to an executor in the worker's process", async () => {
    const run = await plan(SCALE);
    const { store, config, address, namespace } = world.mandate;
    const saved = { ...(await store.accessSettings.get())!, ...(await store.accessSettings.getLimits()) };
    await world.mandate.rest();
    await write(WITHOUT_SCALE);
    const connection = await NativeConnection.connect({ address });
    const host = describeHost(process.env, process.cwd());
    const options = { host, connection, namespace, config, store, bundle: { codePath: inject('workflowBundle') } };
    const workers = await createWorkers({ ...options, roles: ['worker', 'executor'], makeDraftKey: true });
    const running = Promise.all(workers.map((worker) => worker.run()));
    onTestFinished(async () => {
      for (const worker of workers) worker.shutdown();
      await running;
      await connection.close();
      await world.mandate.work(['worker', 'executor']);
    });
    await store.accessSettings.save(saved);

    await run.decide('approve');
    (await run.next()).finish();

    expect((await world.client.result(run.id)).effects).toMatchObject([REFUSED]);
  });
});
