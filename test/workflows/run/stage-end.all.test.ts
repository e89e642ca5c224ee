import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { getRunExitCode } from '../../../src/cli/run/start.ts';
import type { RunRecord } from '../../../src/policy/run/record.ts';
import { openCli, type Cli } from '../../cli/support/mandate-cli.ts';
import { aCondition, aGate, aRunRequest } from '../../support/pipelines.ts';
import { until, within } from '../../support/until.ts';
import { repeat, tool } from '../workflow-agent/model.ts';
import { ANA, Run, World, type Setup } from '../workflow-agent/world.ts';

const world = new World();
let cli: Cli;
beforeAll(async () => {
  await world.open();
  await world.startWorker();
  cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
});
afterAll(async () => {
  await cli.remove();
  await world.close();
});

const scale = (service: string, add: unknown = 2) =>
  tool('scale', { target: { service }, payload: { add, why: 'slow' } });
const failing = (service = 'shop') => scale(service, 500);

function stage(name: string, approval: Setup['approval'] = 'none') {
  const agent = { id: name, workflow: 'oncall', objective: 'Checkout is slow.' };
  return { kind: 'agent' as const, name, agent, actions: [{ kind: 'scale', approval }] };
}

const start = (...stages: Parameters<typeof aRunRequest>[0]) => world.start({ request: aRunRequest(stages) });

async function work(run: Run, ...calls: ReturnType<typeof tool>[]): Promise<void> {
  let prompt = await run.next();
  for (const call of calls) prompt = await prompt.step(repeat(call));
  prompt.finish();
}

/** Lets any further agent finish, so that a stage that should have been skipped shows up as completed. */
async function readEnd(run: Run) {
  void work(run).catch(() => undefined);
  const report = await within("the run's end", world.client.result(run.id));
  const stages = Object.fromEntries(report.stages.map(({ name, status }) => [name, status]));
  return { status: report.status, exitCode: getRunExitCode(report), ...stages };
}

describe.concurrent('a stage whose agent finishes', () => {
  it('fails after a failed action, and the next stage never starts', async () => {
    const run = await start(stage('work'), stage('drop'));
    await work(run, failing());

    expect(await readEnd(run)).toEqual({ status: 'failed', exitCode: 1, work: 'failed', drop: 'skipped' });
    const { stages, restartStage } = await world.client.show(run.id);
    expect(stages[0]).toMatchObject({ errorCode: 'action_failed', error: expect.stringContaining('“Scale” failed') });
    expect(restartStage).toBe('work');
  });

  it('fails after a failed action even if nothing follows', async () => {
    const run = await start(stage('work'));
    await work(run, scale('blog'), failing());

    expect(await readEnd(run)).toEqual({ status: 'failed', exitCode: 1, work: 'failed' });
  });

  it('fails after an expired action even if nothing follows', async () => {
    const run = await start(stage('work', { ...ANA, timeoutSeconds: 1 }));
    await work(run, scale('shop'));

    expect(await readEnd(run)).toEqual({ status: 'rejected', exitCode: 3, work: 'failed' });
  });

  it('completes if the agent has made up for the failure', async () => {
    const run = await start(stage('work'), stage('drop'));
    await work(run, failing(), scale('shop'));

    expect(await readEnd(run)).toEqual({ status: 'completed', exitCode: 0, work: 'completed', drop: 'completed' });
  });

  it.each([
    [[stage('drop')], { status: 'rejected', exitCode: 3, work: 'failed', drop: 'skipped' }],
    [[], { status: 'completed', exitCode: 0, work: 'completed' }],
  ])('only fails after a rejection if a stage follows (%#)', async (later, end) => {
    const run = await start(stage('work', ANA), ...later);
    await Promise.all([work(run, scale('shop')), run.decide('reject')]);

    expect(await readEnd(run)).toEqual(end);
  });

  it.each([
    ['an invalid', scale('shop', 'two')],
    ['a withheld', scale('web-417')],
  ])('fails after %s action if a stage follows', async (_, call) => {
    const run = await start(stage('work'), stage('drop'));
    await work(run, call);

    expect(await readEnd(run)).toEqual({ status: 'failed', exitCode: 1, work: 'failed', drop: 'skipped' });
  });

  it('leaves a failure to a later condition that reads its actions', async () => {
    const check = aCondition('stages.work.actions.all(a, a.outcome == "completed")', [stage('drop')], [stage('tell')]);
    const run = await start(stage('work'), check);
    await work(run, failing());

    expect(await readEnd(run)).toMatchObject({ status: 'completed', drop: 'skipped', tell: 'completed' });
  });

  it('fails the parallel stage around it', async () => {
    const run = await start({ kind: 'parallel', name: 'both', branches: [[stage('work')], [aGate()]] }, stage('drop'));
    await work(run, failing());

    expect(await readEnd(run)).toMatchObject({ status: 'failed', both: 'failed', work: 'failed', drop: 'skipped' });
  });

  it('fails if its next plan leaves a failed step behind', async () => {
    const plan = { agent: true as const, exact: true, replan: true, approval: ANA };
    const run = await start({ ...stage('work'), plan }, stage('drop'));
    await work(run, failing());
    await run.decide('approve');
    const text = tool('scale', { target: { service: 'blog' }, payload: { add: 1, why: 'overflow' } });
    (await (await run.nextInTurn(2)).step(text)).finish();
    await run.decide('approve');
    (await run.nextInTurn(3)).finish();

    expect(await readEnd(run)).toEqual({ status: 'failed', exitCode: 1, work: 'failed', drop: 'skipped' });
  });
});

it.each([
  [[], ['action_left_undone']],
  [[scale('shop')], []],
])('a continuation warns of the earlier failure unless it makes up for it (%#)', async (calls, codes) => {
  const run = await start(stage('work'));
  await work(run, failing());
  await world.client.result(run.id);
  const again = new Run(world, `${run.id}-again`);

  const { stderr } = await cli.run(['run', '--of', run.id, '--run-id', again.id, '--as', 'gus', '--detach']);
  await work(again, ...calls);

  const { status, warnings = [] } = await world.client.result(again.id);
  expect(status).toBe('completed');
  expect(warnings.map(({ code }) => code)).toEqual(codes);
  expect(stderr).toContain('own copy of the pipeline');
});

describe('a run that started before a missed action failed its stage', () => {
  async function startOld(): Promise<Run> {
    const run = await start(stage('work'), stage('drop'));
    const prompt = await run.next();
    await world.mandate.store.runs.upsert({ id: run.id, seen: Infinity, call: 'old', nowMs: Date.now() }, (stored) => {
      const { failsOnMissedActions: _fails, ...old } = stored as RunRecord;
      return { run: old, facts: [], answer: null };
    });
    (await (await prompt.step(scale('blog'))).step(failing())).finish();
    expect(await readEnd(run)).toMatchObject({ status: 'completed', work: 'completed', drop: 'completed' });
    return run;
  }

  it("completes, but can't be continued after that stage", async () => {
    const { id } = await startOld();
    const skipping = world.client.start({ of: id, from: 'drop', requester: 'gus' });

    await expect(skipping.then(({ runId }) => world.client.result(runId))).rejects.toThrow('stage "work"');
  });

  it("is continued at that stage, which doesn't repeat its other actions unasked", async () => {
    const { id } = await startOld();
    const again = new Run(world, `${id}-again`);
    await cli.run(['run', '--of', id, '--run-id', again.id, '--as', 'gus', '--detach']);
    const [started] = await until('the start', async () => {
      const entries = await again.entries('run.started');
      return entries.length > 0 && entries;
    });

    expect(started).toMatchObject({ continues: { of: id, from: 'work' } });
    expect((await again.next()).turn.earlier).toMatchObject([{ status: 'completed' }, {}]);
  });
});
