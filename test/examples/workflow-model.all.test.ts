import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import * as activities from '../../examples/workflow/src/activities.ts';
import { startModel, type Refusal } from '../agents/support/model.ts';
import { ANA, World } from '../workflows/workflow-agent/world.ts';

interface Received {
  readonly atMs: number;
  readonly messages: readonly activities.Message[];
}

let script: Refusal[] = [];
let received: Received[] = [];
const model = await startModel((_, body) => {
  received.push({ atMs: performance.now(), ...JSON.parse(body) });
  return script.shift() ?? fail(400);
});

beforeAll(() => void vi.stubEnv('MODEL_URL', `${model.url}/v1`));
beforeEach(() => void (received = []));
afterAll(() => {
  vi.unstubAllEnvs();
  model.close();
});

function reply(reason: string | null, message: object): Refusal {
  return { status: 200, body: { choices: [{ finish_reason: reason, message: { role: 'assistant', ...message } }] } };
}

function call(name: string, json: string, reason = 'tool_calls'): Refusal {
  const called = { id: 'call', type: 'function', function: { name, arguments: json } };
  return reply(reason, { content: null, tool_calls: [called] });
}

function fail(status: number, error = {}, headers = {}): Refusal {
  return { status, headers, body: { error: { message: 'No.', ...error } } };
}

describe("the template's model call", () => {
  function callModel(answer: Refusal): Promise<activities.Reply> {
    script = [answer];
    return activities.callModel([], [{ name: 'scale' }]);
  }

  it.each(['stop', 'eos', null])('accepts an answer that ends with %s', async (reason) => {
    expect(await callModel(reply(reason, { content: 'Done.' }))).toMatchObject({ content: 'Done.' });
  });

  it.each([
    ['a cut-off text', reply('length', { content: 'Next, I' }), 'cut off'],
    ['a cut-off call', call('scale', '{"target":', 'length'), 'cut off'],
    ['a filtered reply', reply('content_filter', { content: 'Next, I' }), 'content filter'],
    ['a refusal', reply('stop', { content: null, refusal: "I won't." }), "refused: I won't."],
    ['a spent quota, by its code', fail(429, { code: 'insufficient_quota' }), '429 No.'],
    ['a spent quota, by its type', fail(429, { type: 'insufficient_quota', code: null }), '429 No.'],
    ['spent credits', fail(402), '402 No.'],
    ['a wrong key', fail(401), '401 No.'],
  ])('gives up after %s', async (_, answer, message) => {
    await expect(callModel(answer)).rejects.toMatchObject({
      nonRetryable: true,
      message: expect.stringContaining(message),
    });
  });

  it.each([
    ['an empty reply', reply('stop', { content: '\n', tool_calls: [] }), 'empty'],
    ['a reply that the provider broke off', reply('error', { content: 'Next, I' }), '"error"'],
    ['an error with status 200', fail(200, { code: 502 }), 'No.'],
    ['a rate limit that mentions a quota', fail(429, { message: 'Quota exceeded.' }), 'Quota exceeded.'],
    ['an outage', fail(503, {}, { 'retry-after': 'soon' }), '503'],
  ])('is retried after %s', async (_, answer, message) => {
    await expect(callModel(answer)).rejects.toMatchObject({
      nonRetryable: false,
      nextRetryDelay: undefined,
      message: expect.stringContaining(message),
    });
  });

  it('waits until the date in Retry-After', async () => {
    const inAnHour = new Date(Date.now() + 3_600_000).toUTCString();

    await expect(callModel(fail(429, {}, { 'retry-after': inAnHour }))).rejects.toMatchObject({
      nextRetryDelay: expect.closeTo(3_600_000, -6),
    });
  });
});

describe("the template's loop", () => {
  const world = new World();
  const PAY = '{"target":{},"payload":{"amount":2}}';
  const DONE = reply('stop', { content: 'Done.' });

  beforeAll(async () => {
    await world.open({
      config: { kinds: [{ name: 'pay', activity: 'Pay', taskQueue: world.taskQueue, undo: 'yes' }] },
    });
    const workflowBundle = await bundleWorkflowCode({
      workflowsPath: fileURLToPath(new URL('../../examples/workflow/src/workflows.ts', import.meta.url)),
      logger: new DefaultLogger('ERROR'),
      webpackConfigHook(config) {
        const turn = fileURLToPath(new URL('../../src/turn.ts', import.meta.url));
        const alias = { ...(config.resolve?.alias as object), 'mandate/turn': turn };
        return { ...config, resolve: { ...config.resolve, alias } };
      },
    });
    await world.startWorker({ workflowBundle, activities });
  });
  afterAll(() => world.close());

  function start(...answers: Refusal[]) {
    script = answers;
    const plan = { agent: true, exact: true, approval: ANA } as const;
    return world.start({ stage: { plan, actions: [{ kind: 'pay', approval: 'none' }] } });
  }

  const listResults = () => received.at(-1)?.messages.filter(({ role }) => role === 'tool') ?? [];
  const readResults = () => listResults().map(({ content }) => JSON.parse(content as string));

  it('fails the run if the model is cut off, and asks nobody about half a plan', async () => {
    const run = await start(call('pay', PAY), reply('length', { content: 'Next, I' }));

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('cut off') });
    expect(readResults()).toMatchObject([{ outcome: 'planned' }]);
    expect(await run.entries('approval.requested')).toEqual([]);
  });

  it('only sends arguments back that are a JSON object', async () => {
    const invalid = ['{"target":', '', 'null', '[]'].map((json) => call('pay', json));
    await (await start(...invalid, call('pay', PAY), DONE)).request();

    const calls = received.at(-1)?.messages.flatMap((each) => ('tool_calls' in each ? each.tool_calls : []));
    expect(calls).toMatchObject(['{}', '{}', '{}', '{}', PAY].map((json) => ({ function: { arguments: json } })));
    const [advice, refusal] = [expect.stringContaining('valid JSON object'), { outcome: 'refused' }];
    expect(readResults()).toMatchObject([advice, refusal, advice, advice, { outcome: 'planned' }]);
  });

  it('tells the model to send an integer above 2^53 as a string', async () => {
    const large = call('pay', '{"target":{},"payload":{"account":9007199254740993}}');
    await (await start(large, call('pay', PAY), DONE)).request();

    expect(readResults()[0]).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('as a string') });
    expect(JSON.stringify(received)).not.toContain('9007199254740992');
  });

  it('waits for the seconds in Retry-After', async () => {
    await (await start(fail(429, {}, { 'retry-after': '3' }), call('pay', PAY), DONE)).request();

    const [first = 0, second = 0] = received.map(({ atMs }) => atMs);
    expect(second - first).toBeGreaterThan(2_900);
  });

  it('gives up on an error that keeps coming back', async () => {
    const run = await start(...Array.from({ length: 11 }, () => fail(500, {}, { 'retry-after': '0.01' })));

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('500') });
    expect(received).toHaveLength(10);
  });
});
