import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import * as activities from '../../examples/workflow/src/activities.ts';
import { until } from '../support/until.ts';
import { ANA, World } from '../workflows/workflow-agent/world.ts';
import { PROVIDERS } from './support/provider-apis.ts';
import { StrictProvider, type Answer } from './support/strict-provider.ts';

const world = new World();
const provider = new StrictProvider();
const paid: unknown[] = [];
let startWorker: () => Promise<() => Promise<void>>;
let stopWorker: () => Promise<void>;
const DONE = { text: 'Done.' };

beforeAll(async () => {
  await provider.listen();
  await world.open({ config: { kinds: [{ name: 'pay', activity: 'Pay', taskQueue: world.taskQueue, undo: 'yes' }] } });
  const workflowBundle = await bundleWorkflowCode({
    workflowsPath: fileURLToPath(new URL('../../examples/workflow/src/workflows.ts', import.meta.url)),
    logger: new DefaultLogger('ERROR'),
    webpackConfigHook(config) {
      const turn = fileURLToPath(new URL('../../src/turn.ts', import.meta.url));
      const alias = { ...(config.resolve?.alias as object), 'mandate-tools/turn': turn };
      return { ...config, resolve: { ...config.resolve, alias } };
    },
  });
  const Pay = async (input: unknown) => void paid.push(input);
  startWorker = () => world.startWorker({ workflowBundle, activities: { ...activities, Pay } });
  stopWorker = await startWorker();
});
afterEach(() => void vi.unstubAllEnvs());
afterAll(async () => {
  provider.close();
  await world.close();
});

const call = (name: string, input: unknown): Answer => ({ calls: [[name, input]] });
const pay = (amount: number) => call('pay', { target: {}, payload: { amount } });
const lastMessages = () => provider.received.at(-1)?.messages ?? [];
const readResults = () => lastMessages().flatMap(({ results = [] }) => results.map(({ text }) => JSON.parse(text)));

function start(answers: Answer[], replan = false) {
  provider.script = answers;
  const plan = { agent: true, exact: true, replan, approval: ANA } as const;
  return world.start({ stage: { plan, actions: [{ kind: 'pay', approval: 'none' }] } });
}

describe.each(PROVIDERS)("the template's loop with %s", (name) => {
  beforeEach(() => provider.use(name));

  it('completes a job with two plans and a question', async () => {
    paid.length = 0;
    const firstPlan = [call('read_metrics', {}), pay(2), { text: 'The first invoice is due.' }];
    const question = [{ text: 'Hm.' }, call('ask_person', { text: 'How much is the second invoice?' })];
    const secondPlan = [pay(3), { text: 'The second one is due too.' }];
    const run = await start([...firstPlan, ...question, ...secondPlan, call('finish', { text: 'Paid both.' })], true);

    const planId = await run.request();
    await run.decide('approve');
    const questionId = await run.request(planId);
    expect((await world.client.request(questionId)).action).toMatchObject({ payload: { category: 'question' } });
    await run.decide('approve', { reason: 'Three euros.' });
    await run.request(questionId);
    expect(lastMessages()[0]?.text).toContain('Three euros.');
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Paid both.' });
    expect(paid).toMatchObject([{ amount: 2 }, { amount: 3 }]);
  });

  it('reaches the approver after an empty reply to a result', async () => {
    await (await start([pay(2), {}, DONE])).request();

    expect(provider.script).toEqual([]);
    expect(lastMessages().at(-1)).toMatchObject({ role: 'user', text: expect.stringContaining('continue') });
  });
});

describe("the template's loop", () => {
  beforeEach(() => provider.use('compatible'));

  it('fails the run if the model is cut off, and asks nobody about half a plan', async () => {
    const run = await start([pay(2), { text: 'Next, I', end: 'cutOff' }]);

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('cut off') });
    expect(readResults()).toMatchObject([{ outcome: 'planned' }]);
    expect(await run.entries('approval.requested')).toEqual([]);
  });

  it('only sends arguments back that are a JSON object', async () => {
    const invalid = ['{"target":', '', 'null', '[]'].map((json) => call('pay', json));
    await (await start([...invalid, pay(2), DONE])).request();

    const inputs = lastMessages().flatMap(({ calls = [] }) => calls.map(({ input }) => input));
    expect(inputs).toEqual([{}, {}, {}, {}, { target: {}, payload: { amount: 2 } }]);
    const [advice, refusal] = [expect.stringContaining('valid JSON object'), { outcome: 'refused' }];
    expect(readResults()).toMatchObject([advice, refusal, advice, advice, { outcome: 'planned' }]);
  });

  it('tells the model to send an integer above 2^53 as a string', async () => {
    const large = call('pay', '{"target":{},"payload":{"account":9007199254740993}}');
    await (await start([large, pay(2), DONE])).request();

    expect(readResults()[0]).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('as a string') });
    expect(JSON.stringify(provider.received)).not.toContain('9007199254740992');
  });

  it('gives a call over ten minutes, but notices a dead worker within one', async () => {
    const run = await start(['hang', pay(2), DONE]);
    await until('the call', () => provider.received.length > 0);
    const { events } = await run.turn().fetchHistory();
    provider.disconnect();
    await run.request();

    const [scheduled] = events?.flatMap((event) => event.activityTaskScheduledEventAttributes ?? []) ?? [];
    expect(Number(scheduled?.startToCloseTimeout?.seconds)).toBeGreaterThan(600);
    expect(Number(scheduled?.heartbeatTimeout?.seconds)).toSatisfy((seconds: number) => seconds > 5 && seconds <= 60);
  });

  it('keeps the plan if its worker restarts during a call', async () => {
    const run = await start([pay(2), 'hang', DONE]);
    await until('the second call', () => provider.received.length > 1);
    await stopWorker();
    stopWorker = await startWorker();
    await run.request();

    expect(provider.script).toEqual([]);
    expect(readResults()).toMatchObject([{ outcome: 'planned' }]);
  });

  it('waits for the seconds in Retry-After', async () => {
    await (await start([provider.fail(429, 'No.', {}, { 'retry-after': '3' }), pay(2), DONE])).request();

    const [first = 0, second = 0] = provider.received.map(({ atMs }) => atMs);
    expect(second - first).toBeGreaterThan(2_900);
  });

  it('gives up on an error that keeps coming back', async () => {
    const run = await start(Array.from({ length: 11 }, () => provider.fail(500, 'No.', {}, { 'retry-after': '0.01' })));

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('500') });
    expect(provider.received).toHaveLength(10);
  });
});
