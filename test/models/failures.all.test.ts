import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ModelSettings } from '../../src/contract/agent/model.ts';
import { Caller, createActivity } from './support/caller.ts';
import { PROVIDERS } from './support/provider-apis.ts';
import { StrictProvider, type Answer } from './support/strict-provider.ts';

const provider = new StrictProvider();
const DONE = { text: 'Done.' };
const LONG_TEXT = 'The invoice is due today. '.repeat(2_000);

beforeAll(() => provider.listen());
afterAll(() => provider.close());

/** Repeats one activity as Temporal would, and returns the number of the attempt that isn't retried. */
async function countAttempts(caller: Caller, answer: (attempt: number) => Answer, most = 50): Promise<number> {
  const id = randomUUID();
  for (let attempt = 1; attempt <= most; attempt++)
    if ((await caller.fail(answer(attempt), createActivity(attempt, id))).nonRetryable) return attempt;
  return Infinity;
}

describe('retries', () => {
  const BROKEN = { status: 200, body: { choices: [] } };

  it.each([
    [429, Infinity],
    [503, Infinity],
    [500, 35],
    [200, 5],
    [501, 1],
    [404, 1],
  ])('after status %i end with attempt %d', async (status, attempts) => {
    const caller = new Caller(provider, 'compatible');

    expect(await countAttempts(caller, () => provider.fail(status))).toBe(attempts);
  });

  it("after a broken reply aren't used up by an earlier rate limit", async () => {
    const caller = new Caller(provider, 'compatible');

    expect(await countAttempts(caller, (attempt) => (attempt <= 10 ? provider.fail(429) : BROKEN))).toBe(15);
  });

  it.each([
    [402, 'ModelFailed'],
    [429, 'ModelRateLimited'],
    [502, 'ModelUnavailable'],
  ])('follow the code %i that a gateway sends with status 200', async (code, type) => {
    const caller = new Caller(provider, 'compatible');

    expect(await caller.fail(provider.fail(200, 'No.', { code }))).toMatchObject({ type });
  });

  it('slow down if the server keeps saying to wait a moment', async () => {
    const caller = new Caller(provider, 'anthropic');
    const delays = [];
    for (const attempt of [1, 2, 4, 100]) {
      const answer = provider.fail(429, 'No.', {}, { 'retry-after': '0' });
      delays.push((await caller.fail(answer, createActivity(attempt))).nextRetryDelay);
    }

    expect(delays).toEqual([1_000, 2_000, 8_000, 30_000]);
  });

  it('continue while nothing listens', async () => {
    const stopped = new StrictProvider();
    await stopped.listen();
    const caller = new Caller(stopped, 'compatible');
    stopped.close();

    expect(await countAttempts(caller, () => DONE)).toBe(Infinity);
    expect(await caller.fail()).toMatchObject({ message: expect.stringContaining('ECONNREFUSED') });
  });

  it("aren't made if the server doesn't speak TLS", async () => {
    const caller = new Caller(provider, 'compatible', { url: provider.origin.replace('http', 'https') });

    expect(await caller.fail()).toMatchObject({ nonRetryable: true });
  });

  it('continue if the connection drops during the TLS handshake', async () => {
    const balancer = createServer((socket) => socket.once('data', () => socket.end()));
    await once(balancer.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void balancer.close());
    const url = `https://127.0.0.1:${(balancer.address() as AddressInfo).port}/v1`;

    expect(await new Caller(provider, 'compatible', { url }).fail()).toMatchObject({ nonRetryable: false });
  });
});

describe("a module's model", () => {
  function endWith(unified: string, raw: string): Caller {
    const usage = { inputTokens: { total: 10 }, outputTokens: { total: 1 } };
    const result = { content: [{ type: 'text', ...DONE }], finishReason: { unified, raw }, usage, warnings: [] };
    const fields = "specificationVersion: 'v3', provider: 'script', modelId: 'scripted'";
    const source = `export const model = { ${fields}, doGenerate: async () => (${JSON.stringify(result)}) };`;
    const caller = new Caller(provider, 'compatible');
    caller.settings = ModelSettings.parse({ module: `data:text/javascript,${encodeURIComponent(source)}` });
    return caller;
  }

  it("may have its own word for a reply's normal end", async () => {
    expect(await endWith('stop', 'COMPLETE').ask()).toMatchObject(DONE);
  });

  it("is asked again after an end that its package doesn't know", async () => {
    expect(await endWith('other', 'INTERRUPTED').fail()).toMatchObject({ nonRetryable: false });
  });
});

describe('a limit on input tokens per minute', () => {
  const GOOGLE = { quotaId: 'GenerateContentInputTokensPerModelPerMinute-FreeTier', quotaValue: '10000' };

  it.each([
    ['anthropic', "This request would exceed your organization's rate limit of 10,000 input tokens per minute.", {}],
    ['google', 'You exceeded your current quota.', { details: [{ violations: [GOOGLE] }] }],
  ] as const)('at %s only shortens a request that exceeds it by itself', async (name, message, details) => {
    const caller = new Caller(provider, name);
    const refusal = provider.fail(429, message, details);

    expect(await countAttempts(caller, () => refusal, 5)).toBe(Infinity);
    caller.system = LONG_TEXT;
    expect(await countAttempts(caller, () => refusal)).toBe(3);
    expect(caller.outcomes.at(-1)).toMatchObject({ failure: { type: 'ContextTooLong' } });
    // A pause has raised the number of this attempt.
    expect(await caller.fail(refusal, createActivity(40))).toMatchObject({ type: 'ModelRateLimited' });
  });
});

describe('the limit for a reply', () => {
  it("lets Bedrock's reply exceed 4,096 tokens", async () => {
    const text = LONG_TEXT.trim();

    expect(await new Caller(provider, 'bedrock').ask({ text })).toMatchObject({ text });
  });

  it.each(PROVIDERS)('is a setting for %s, and a cut-off reply still has its tokens', async (name) => {
    const caller = new Caller(provider, name, { maxOutputTokens: 500 });

    expect(await caller.fail({ text: LONG_TEXT })).toMatchObject({ nonRetryable: true, type: 'ModelFailed' });
    expect(provider.received[0]?.maxOutputTokens).toBe(500);
    expect(caller.outcomes[0]?.tokens).toEqual(provider.received[0]?.usage);
  });

  it("is lowered to what Bedrock says is the model's", async () => {
    const caller = new Caller(provider, 'bedrock', { name: 'us.amazon.nova-pro-v1:0' });
    const refusal = provider.fail(400, 'The maximum tokens you requested exceeds the model limit of 10000.');
    provider.respond = ({ maxOutputTokens = 0 }) => (maxOutputTokens > 10_000 ? refusal : DONE);
    await caller.ask();
    await caller.ask();

    expect(provider.received.map(({ maxOutputTokens }) => maxOutputTokens)).toEqual([32_000, 10_000, 10_000]);
  });

  it("doesn't let a reply exceed what Temporal can store", async () => {
    const failure = await new Caller(provider, 'compatible').fail({ text: LONG_TEXT.repeat(20) });

    expect(failure).toMatchObject({ nonRetryable: true, message: expect.stringContaining('1 MB') });
  });
});

describe('a server that counts few input tokens', () => {
  const READ = { calls: [['read', {}]] as [string, unknown][] };

  async function readOnce(result = LONG_TEXT): Promise<Caller> {
    const caller = new Caller(provider, 'compatible');
    caller.result = result;
    await caller.ask(READ);
    return caller;
  }

  it.each([
    ['English', LONG_TEXT],
    ['Japanese', '請求書の支払期限。'.repeat(3_000)],
  ])('has dropped some of a conversation in %s', async (_, text) => {
    const caller = await readOnce(text);
    provider.respond = () => ({ ...DONE, usage: { input: 4_096 } });

    expect(await caller.fail()).toMatchObject({ type: 'ContextTooLong', nonRetryable: true });
    expect(caller.outcomes.at(-1)?.tokens?.input).toBe(2 * 4_096);
  });

  it('may have read a text with long runs of spaces and dashes', async () => {
    const caller = await readOnce(`${'-'.repeat(80)}${' '.repeat(80)}total\n`.repeat(300));

    expect(await caller.ask({ ...DONE, usage: { input: 1_200 } })).toMatchObject(DONE);
  });

  it('may leave its cache out of the count, which is only tested once', async () => {
    const caller = await readOnce();
    await caller.ask(READ);
    caller.result = 'Nothing.';
    let last = provider.received.at(-1)?.body ?? '';
    provider.respond = ({ body, system }) => {
      if (system !== caller.system) return DONE;
      const input = Math.ceil((body.length - last.length) / 4);
      last = body;
      return { ...READ, usage: { input } };
    };
    for (let count = 0; count < 3; count++) await caller.ask();

    expect(provider.received.filter(({ system }) => system !== caller.system)).toMatchObject([{ maxOutputTokens: 16 }]);
    provider.respond = () => ({ ...DONE, usage: { input: 4_096 } });
    expect(await caller.fail()).toMatchObject({ type: 'ContextTooLong' });
  });

  it('may report its cached tokens beside the others', async () => {
    const caller = await readOnce();
    const usage = { prompt_tokens: 50, completion_tokens: -5, prompt_tokens_details: { cached_tokens: 13_000 } };
    await caller.ask({ status: 200, body: { choices: [{ message: { content: 'Done.' } }], usage } });

    expect(caller.outcomes.at(-1)?.tokens).toMatchObject({ input: 13_050, cacheRead: 13_000 });
    expect(caller.outcomes.at(-1)?.tokens?.output).toBeGreaterThan(0);
  });
});

it('names the address that had no such model', async () => {
  const { message } = await new Caller(provider, 'compatible').fail(provider.fail(404));

  expect(message).toMatch(/called http:\/\/127\.0\.0\.1:\d+\/.*chat\/completions, so check/);
});
