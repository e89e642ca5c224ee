import assert from 'node:assert/strict';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { listBankCalls } from '../integrations/mcp/runs/bank.ts';
import { until } from '../support/until.ts';
import { BANK, BANK_FILES, planPayments } from '../workflows/built-in-agent/bank-job.ts';
import { World } from '../workflows/workflow-agent/world.ts';
import { PROVIDERS, type ProviderName } from './support/provider-apis.ts';
import { KEY_ENV, StrictProvider, type Answer } from './support/strict-provider.ts';

const world = new World();
const provider = new StrictProvider();
let model = '';
const DONE = { text: 'Done.' };
const WRONG_KEY = 'not-the-right-one';

beforeAll(async () => {
  await provider.listen();
  const models = {
    ...Object.fromEntries(PROVIDERS.map((name) => [name, provider.settings(name)])),
    missing: { ...provider.settings('anthropic'), apiKey: '${MISSING_KEY}' },
    wrong: { ...provider.settings('anthropic'), apiKey: '${WRONG_KEY}' },
    signed: { ...provider.settings('bedrock'), apiKey: undefined },
  };
  // The worker takes the bank's credentials out of its environment, and Bedrock still needs them.
  const aws = { AWS_ACCESS_KEY_ID: KEY_ENV.MODEL_KEY, AWS_SECRET_ACCESS_KEY: 'made-up', AWS_REGION: 'eu-west-3' };
  const mcp = { bank: { ...BANK, credentials: Object.keys(aws) } };
  for (const [name, value] of Object.entries({ ...KEY_ENV, ...aws, WRONG_KEY })) vi.stubEnv(name, value);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  const files = { ...BANK_FILES, 'statement.txt': 'The invoice is due today. '.repeat(1_880) };
  await world.open({ roles: ['worker', 'executor', 'models'], config: { mcp, models }, files });
});
afterEach(() => assert.deepEqual(provider.violations, []));
afterAll(async () => {
  provider.close();
  await world.close();
  vi.unstubAllEnvs();
});

const call = (name: string, input: unknown) => ({ calls: [[name, input] as [string, unknown]] });
const pay = (amount: number, to = 'ana') => call('bank__pay', { to, amount });
const READ = call('bank__balance', { fault: 'file', path: 'statement.txt' });
const lastMessages = () => provider.received.at(-1)?.messages ?? [];
const readResults = () => lastMessages().flatMap(({ results = [] }) => results.map(({ text }) => parseResult(text)));
const parseResult = (text: string) => (/^[[{"]/.test(text) ? JSON.parse(text) : text);

function use(name: ProviderName, modelName: string = name): void {
  provider.use(name);
  model = modelName;
}

function start(answers: Answer[], replan = false) {
  provider.script = answers;
  return world.start({ agent: { workflow: 'built-in', model }, stage: planPayments({ replan }) });
}

describe.each(PROVIDERS)('the built-in agent with %s', (name) => {
  beforeEach(() => use(name));

  it('completes a job with two plans, a question and a shortened conversation', async () => {
    const reads = Array.from({ length: 7 }, () => READ);
    const firstPlan = [...reads, pay(2, name), { text: 'The first invoice is due.' }];
    const question = [{ text: 'Hm.' }, call('ask_person', { text: 'How much is the second invoice?' })];
    const secondPlan = [pay(3, name), { text: 'The second one is due too.' }];
    const run = await start([...firstPlan, ...question, ...secondPlan, call('finish', { text: 'Paid both.' })], true);

    const planId = await run.request();
    const fullResults = readResults().filter((result) => JSON.stringify(result).length > 40_000);
    expect(fullResults.length).toSatisfy((count: number) => count > 0 && count < reads.length);
    expect(provider.received.at(-1)?.system).toContain('Checkout is slow.');
    await run.decide('approve');
    const questionId = await run.request(planId);
    expect((await world.client.request(questionId)).action).toMatchObject({ payload: { category: 'question' } });
    await run.decide('approve', { reason: 'Three euros.' });
    await run.request(questionId);
    expect(lastMessages()[0]?.text).toContain('Three euros.');
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Paid both.' });
    expect(listBankCalls(world.folder, name)).toEqual([`pay ${name} 2`, `pay ${name} 3`]);
  });

  it('reaches the approver after an empty reply to a result', async () => {
    await (await start([pay(2), {}, DONE])).request();

    expect(provider.script).toEqual([]);
    expect(lastMessages().at(-1)).toMatchObject({ role: 'user', text: expect.stringContaining('continue') });
  });
});

describe('the built-in agent', () => {
  beforeEach(() => use('compatible'));

  it('fails at once without a key', async () => {
    use('anthropic', 'missing');
    const run = await start([DONE]);

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('Set MISSING_KEY') });
    expect(provider.headers).toEqual({});
  });

  it('fails at once with a wrong key, and keeps the echoed key out of the report and the history', async () => {
    use('anthropic', 'wrong');
    const run = await start([DONE]);

    const { status, error } = await run.result();
    expect({ status, error }).toEqual({ status: 'failed', error: expect.stringContaining('401 The key [removed]') });
    expect(provider.headers['x-api-key']).toBe(WRONG_KEY);
    expect(JSON.stringify(await run.turn().fetchHistory())).not.toContain(WRONG_KEY);
  });

  it('signs for Bedrock with an access key that an MCP server uses too', async () => {
    use('bedrock', 'signed');
    await (await start([pay(2), DONE])).request();

    expect(provider.headers.authorization).toMatch(/^AWS4-HMAC-SHA256 .*\/eu-west-3\/bedrock\//);
  });

  it('sends less after OpenAI says that the request exceeds its tokens per minute', async () => {
    use('openai');
    const tooLarge = provider.fail(429, 'Request too large for gpt-5.6 on tokens per min (TPM): Limit 30000.');
    await (await start([READ, READ, READ, tooLarge, pay(2), DONE])).request();

    const [refused = 0, next = 0] = provider.received.slice(3).map(({ body }) => body.length);
    expect(next).toBeLessThan(refused * 0.7);
  });

  it('ignores the replies of a server that has dropped messages, and sends less', async () => {
    const contextTokens = 16_000;
    const run = await start([READ, READ]);
    const steps = [pay(2), DONE];
    provider.respond = ({ body }) =>
      body.length / 4 > contextTokens
        ? { ...pay(999), usage: { input: 13_000 } }
        : (steps.shift() ?? assert.fail('the plan has ended'));
    await run.request();

    expect(provider.received.some(({ usage }) => usage?.input === 13_000)).toBe(true);
    expect(provider.received.at(-1)?.body).not.toContain('999');
    expect(steps).toEqual([]);
  });

  it('fails the run if the model is cut off, and asks nobody about half a plan', async () => {
    const run = await start([pay(2), { text: 'Next, I', end: 'cutOff' }]);

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('cut off') });
    expect(readResults()).toMatchObject([{ outcome: 'planned' }]);
    expect(await run.entries('approval.requested')).toEqual([]);
  });

  it('only sends arguments back that are a JSON object', async () => {
    const invalid = ['{"to":', 'null', '[]'].map((json) => call('bank__pay', json));
    await (await start([...invalid, pay(2), DONE])).request();

    const inputs = lastMessages().flatMap(({ calls = [] }) => calls.map(({ input }) => input));
    expect(inputs).toEqual([{}, {}, {}, { to: 'ana', amount: 2 }]);
    const advice = { outcome: 'refused', reason: expect.stringContaining('valid JSON object') };
    expect(readResults()).toMatchObject([advice, advice, advice, { outcome: 'planned' }]);
  });

  it('tells the model to send an integer above 2^53 as a string', async () => {
    const large = call('bank__pay', '{"to":"ana","amount":9007199254740993}');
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

  it('waits for the seconds in Retry-After', async () => {
    await (await start([provider.fail(429, 'No.', {}, { 'retry-after': '3' }), pay(2), DONE])).request();

    const [first = 0, second = 0] = provider.received.map(({ atMs }) => atMs);
    expect(second - first).toBeGreaterThan(2_900);
  });
});
