import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { reword, tool } from './model.ts';
import { ANA, World, type Run } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const start = () =>
  world.start({ stage: { plan: { agent: true, exact: true, replan: true, item: 'service', approval: ANA } } });
const toInput = (service: string, why = reword('It is slow')) => ({ target: { service }, payload: { why } });
const scale = (service: string, why?: string) => tool('scale', { ...toInput(service, why), plan_item: service });
const propose = (service: string) => tool('propose', { action: { kind: 'scale', ...toInput(service) }, item: service });
const outcomes = (results: unknown[]) => results.map((result) => (result as { outcome: string }).outcome);

async function readItems(run: Run) {
  const { action } = await world.client.request(await run.request());
  return readExactPlan(action)?.steps.map(({ item }) => item);
}

/** Returns the size of each event in the first turn's history. */
async function readEventSizes(run: Run): Promise<number[]> {
  const events = (await run.turn().fetchHistory()).events ?? [];
  return events.flatMap((event) => {
    return event.startChildWorkflowExecutionInitiatedEventAttributes?.input?.payloads?.[0]?.data?.length ?? [];
  });
}

describe.concurrent('the steps of one reply', () => {
  it('take one event, through tools or `propose`, and get their own answers', async () => {
    const run = await start();
    const invalid = tool('scale', { target: { service: 'blog' }, payload: {}, plan_item: 'blog' });
    const next = await (await run.next()).step(scale('shop'), invalid, propose('blog'), propose('wiki'));
    next.finish();

    expect(outcomes(next.results)).toEqual(['planned', 'refused', 'refused', 'planned']);
    expect(await readItems(run)).toEqual(['shop', 'wiki']);
    expect(await readEventSizes(run)).toHaveLength(1);
    await run.decide('approve');
    (await run.nextInTurn(2)).finish();
    await run.result();
    expect(await run.effects()).toEqual(['scale', 'scale']);
  });

  it('keep their places around clear_plan', async () => {
    const run = await start();
    const calls = [scale('old'), propose('older'), tool('clear_plan', {}), scale('shop'), propose('blog')];
    (await (await run.next()).step(...calls)).finish();

    expect(await readItems(run)).toEqual(['shop', 'blog']);
    expect(await readEventSizes(run)).toHaveLength(3);
  });

  it('take more events if there are many', async () => {
    const run = await start();
    const names = Array.from({ length: 60 }, () => reword('shop'));
    (await (await run.next()).step(...names.map((name) => scale(name)))).finish();

    expect(await readItems(run)).toEqual(names.map((name) => name.replaceAll(/ +/g, ' ')));
    expect(await readEventSizes(run)).toHaveLength(2);
  });

  it('stay within the limit of an event, and one that is too long takes its item out', async () => {
    const run = await start();
    const large = (service: string, characters: number) => scale(service, 'slow '.repeat(characters / 5));
    const calls = [
      large('shop', 200_000),
      large('blog', 200_000),
      large('wiki', 500_000),
      scale('wiki'),
      scale('mail'),
    ];
    const next = await (await run.next()).step(...calls);
    next.finish();

    expect(next.results[2]).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('longer than') });
    expect(await readItems(run)).toEqual(['shop', 'blog', 'mail']);
    expect(Math.max(...(await readEventSizes(run)))).toBeLessThan(250_000);
  });

  it("are listed although the workflow doesn't await them", async () => {
    const run = await start();
    (await run.next()).reply({ unawaited: [scale('shop'), propose('blog')], end: 'return', result: 'Both are slow.' });

    expect(await readItems(run)).toEqual(['shop', 'blog']);
  });

  it('leave out a call that was cancelled before it was sent', async () => {
    const run = await start();
    (await run.next()).reply({ unawaited: [scale('shop')], calls: [scale('blog'), tool('cancel')] });
    (await run.next()).finish();

    expect(await readItems(run)).toEqual(['blog']);
  });

  it('are listed once after a reset', async () => {
    const run = await start();
    const second = await (await run.next()).step(scale('shop'), scale('blog'));
    await run.reset(run.turn(), 1);
    (await run.next(({ runId }) => runId !== second.runId)).finish();

    expect(await readItems(run)).toEqual(['shop', 'blog']);
  });

  it("take one event in a sub-agent's tools too", async () => {
    const run = await start();
    (await run.next()).call(tool('delegate', {}));
    const sub = await (await run.next()).step(scale('shop'), scale('blog'));
    const { events } = await world.mandate.client.workflow.getHandle(sub.workflowId).fetchHistory();
    sub.finish();
    (await run.next()).finish();

    expect(events?.filter((event) => event.startChildWorkflowExecutionInitiatedEventAttributes)).toHaveLength(1);
    expect(await readItems(run)).toEqual(['shop', 'blog']);
  });
});
