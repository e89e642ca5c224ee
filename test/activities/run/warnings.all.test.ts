import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { summaryText } from '../../../src/cli/run/report-text.ts';
import { runText } from '../../../src/cli/run/run-text.ts';
import { createNotificationForFact } from '../../../src/policy/notification/fact-notification.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aCondition, aGate, aRunRequest } from '../../support/pipelines.ts';
import { repeat, tool } from '../../workflows/workflow-agent/model.ts';
import { ANA, Run, World, type Setup } from '../../workflows/workflow-agent/world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const TOO_MANY = 500;

function scale(service: unknown, add: unknown = 2, why = 'slow') {
  return tool('scale', { target: { service }, payload: { add, why } });
}

function stage(name: string, approval: Setup['approval'] = 'none') {
  const agent = { id: 'oncall', workflow: 'oncall', objective: 'Checkout is slow.' };
  return { kind: 'agent' as const, name, agent, actions: [{ kind: 'scale', approval }] };
}

function start(...stages: Parameters<typeof aRunRequest>[0]): Promise<Run> {
  return world.start({ request: aRunRequest(stages) });
}

/** Lets the run go on, whatever has become of the actions. */
const CHECK = { kind: 'gate' as const, name: 'check', condition: 'size(stages.work.actions) >= 0' };

async function work(run: Run, ...calls: ReturnType<typeof tool>[]): Promise<void> {
  let prompt = await run.next();
  for (const call of calls) prompt = await prompt.step(repeat(call));
  prompt.finish();
}

async function readCodes(run: Run): Promise<string[] | undefined> {
  const { status, warnings } = await run.result();
  expect(status).toBe('completed');
  return warnings?.map(({ code }) => code);
}

async function isListedAsFailed(run: Run): Promise<boolean> {
  const failed = await world.mandate.store.runs.listRuns({ only: 'failed', search: run.id, limit: 1 });
  return failed.length > 0;
}

describe.concurrent("a run's warnings", () => {
  const malformed = tool('scale', { target: 'shop', payload: {} });

  it.each([
    ['a failure after a success', [scale('shop'), scale('shop', TOO_MANY)], ['action_failed']],
    ['a failure that was corrected', [scale('shop', TOO_MANY), scale('shop')], []],
    ['a failure, then another target', [scale('shop', TOO_MANY), scale('blog')], ['action_failed']],
    ['an invalid action', [scale('shop', 'two')], ['action_not_run']],
    ['invalid actions that were corrected', [scale('shop', 'two'), scale(true), malformed, scale('shop')], []],
    ['a malformed proposal', [malformed], ['action_not_run']],
    ['a withheld target that was corrected', [scale('web-417'), scale('shop')], []],
    ['a withheld action, then an unrelated one', [scale('web-417'), scale('shop', 3)], ['action_withheld']],
  ])('after %s', async (_, calls, codes) => {
    const run = await start(stage('work'), CHECK);
    await work(run, ...calls);

    expect(await readCodes(run)).toEqual(codes);
    expect(await isListedAsFailed(run)).toBe(codes.includes('action_failed'));
  });

  it('name a failed action wherever the run is shown', async () => {
    const run = await start(stage('work'), CHECK);
    await work(run, scale('shop', TOO_MANY));
    const report = await world.client.result(run.id);
    const actionId = report.effects[0]?.draftId;
    const text = `The scale action in stage work (${actionId}) failed.`;
    expect(report.warnings).toEqual([{ code: 'action_failed', stage: 'work', kind: 'scale', actionId, text }]);

    const [end] = await world.mandate.store.ledger.listEntries({ run: run.id, type: 'run.ended' });
    const views = [
      summaryText(report),
      runText(await world.client.show(run.id)),
      createNotificationForFact(end!)?.message,
    ];
    for (const view of views) expect(view).toContain('completed with a failed action');
    const pages = new PageWorld(world.mandate.store);
    await pages.people('lea');
    const lea = await pages.signIn('lea');
    for (const page of [`/runs?tab=failed&q=${run.id}`, `/runs/${run.id}`, `/runs/${run.id}/report`])
      expect(await (await pages.get(page, lea)).text()).toContain('Action failed');
  });

  it('include an action that expired', async () => {
    const run = await start(stage('work', { ...ANA, timeoutSeconds: 1 }), CHECK);
    await work(run, scale('shop'));

    expect(await readCodes(run)).toEqual(['action_not_run']);
  });

  it.each([
    'size(stages.work.warnings) == 0',
    '!stages.both.warnings.exists(w, w.kind == "scale")',
    'stages.work.actions.all(a, a.outcome == "completed")',
  ])('let a pipeline skip a stage after a rejection, with %s', async (condition) => {
    const branches = [[stage('work', ANA)], [{ ...aCondition('false', [aGate()]), name: 'idle' }]];
    const run = await start({ kind: 'parallel', name: 'both', branches }, aCondition(condition, [stage('drop')]));
    await Promise.all([work(run, scale('shop')), run.decide('reject')]);

    expect(await readCodes(run)).toEqual(['action_not_run']);
    expect((await world.client.result(run.id)).stages.at(-1)).toMatchObject({ name: 'drop', status: 'skipped' });
  });

  it('omit an action that was sent back, and corrected in the next round', async () => {
    const run = await world.start({ approval: ANA, agent: { budget: { maxRounds: 2 } } });
    (await run.next()).call(scale('shop', 9));
    await run.decide('reject', { reason: 'Request changes: two are enough' });
    (await run.nextInTurn(2)).call(scale('shop'));
    await run.decide('approve');
    (await run.nextInTurn(2)).finish();

    expect(await readCodes(run)).toEqual([]);
  });

  it('compare what ran after an edit', async () => {
    const run = await start(stage('work', { ...ANA, editable: ['add'] }), stage('again'));
    await Promise.all([work(run, scale('shop', 9)), run.decide('approve', { edits: { add: 2 } })]);
    await work(run, scale('shop', 9), scale('shop'));
    const { warnings, effects } = await world.client.result(run.id);

    expect(warnings).toMatchObject([{ code: 'action_repeated', stage: 'again', actionId: effects[2]?.draftId }]);
  });

  it('carry over to a continued run, until a later stage does the action', async () => {
    const first = await start(stage('work'), CHECK, stage('again'));
    await work(first, scale('shop', TOO_MANY));
    await work(first, scale('blog'));
    await first.result();
    const restart = async ({ id }: Run, service: string): Promise<Run> => {
      const run = new Run(world, (await world.client.start({ of: id, from: 'again', requester: 'gus' })).runId);
      await work(run, scale(service));
      return run;
    };

    const second = await restart(first, 'blog');
    expect(await readCodes(second)).toEqual(['action_failed']);
    expect(await isListedAsFailed(second)).toBe(true);
    expect(await readCodes(await restart(second, 'shop'))).toEqual([]);
  });

  it('cover a stage that ended in 0.6.0', async () => {
    const run = await start(stage('work'), CHECK, aGate());
    await work(run, scale('shop', TOO_MANY));
    await run.request();
    await world.mandate.store.runs.upsert({ id: run.id, seen: Infinity, call: 'old', nowMs: Date.now() }, (stored) => {
      const stages = stored!.stages.map(({ actions: _actions, warnings: _warnings, ...each }) => each);
      return { run: { ...stored!, stages }, facts: [], answer: null };
    });
    await run.decide('approve');

    expect(await readCodes(run)).toEqual(['action_failed']);
  });
});
