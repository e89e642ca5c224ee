import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { CancelledFailure } from '@temporalio/activity';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { toModelName } from '../../src/contract/agent/model-names.ts';
import { until } from '../support/until.ts';
import { Caller, createActivity } from './support/caller.ts';
import { PROVIDERS, type ProviderName } from './support/provider-apis.ts';
import { StrictProvider, type Answer } from './support/strict-provider.ts';

const PAY = {
  name: 'pay',
  description: '',
  parameters: {
    type: 'object',
    properties: {
      target: { type: 'object', properties: {} },
      amount: { type: 'integer', minimum: 1 },
      tags: { type: 'array', items: {} },
      level: { enum: ['auto', 1] },
      headers: { type: 'object', additionalProperties: { type: 'string' } },
    },
    required: ['amount'],
  },
};
const PINNED = JSON.parse(readFileSync(new URL('../../examples/mcp-run/mandate.mcp.json', import.meta.url), 'utf8'));
const FILE_TOOLS = Object.entries<{ description: string; inputSchema: Record<string, unknown> }>(PINNED).map(
  ([name, { description, inputSchema }]) => ({ name: toModelName(name), description, parameters: inputSchema }),
);
const TOOLS = [PAY, ...FILE_TOOLS];

const provider = new StrictProvider();
let caller: Caller;

beforeAll(() => provider.listen());
afterAll(() => provider.close());

function use(name: ProviderName): void {
  caller = new Caller(provider, name);
  caller.tools = TOOLS;
}

const ask = (answer: Answer) => caller.ask(answer);
const failure = (answer: Answer) => caller.fail(answer);
const lastMessages = () => provider.received.at(-1)?.messages ?? [];
const lastCalls = () => lastMessages().flatMap(({ calls = [] }) => calls);
const saying = (text: string) => expect.stringContaining(text);

describe.each(PROVIDERS)('a call to %s', (name) => {
  beforeEach(() => use(name));

  it('returns the text, calls and usage, and sends reasoning and signatures back', async () => {
    const first = await ask({
      text: 'Paying.',
      calls: [
        ['pay', { amount: 1 }],
        ['pay', { amount: 2 }],
      ],
    });
    await ask({ text: 'Paid.' });
    await ask({ text: 'Done.' });

    const calls = [1, 2].map((amount) => ({ name: 'pay', input: { amount } }));
    expect(first).toMatchObject({ text: 'Paying.', calls });
    expect(caller.outcomes.map(({ tokens }) => tokens)).toEqual(provider.received.map(({ usage }) => usage));
    expect(caller.outcomes[0]?.model).toBe(provider.settings().name);
    const signed = { role: 'assistant', thought: { signature: saying('signed') } };
    const results = first.calls.map(({ id }) => ({ id, text: `Ran ${id}.` }));
    expect(lastMessages()).toMatchObject([
      { role: 'user' },
      { ...signed, calls },
      { results },
      signed,
      { role: 'user' },
    ]);
  });

  it('sends each schema whole', async () => {
    await ask({ text: 'Done.' });

    expect(provider.received[0]?.tools).toEqual(TOOLS.map((tool) => ({ name: tool.name, schema: tool.parameters })));
  });

  it.each([{}, { text: '\n' }])('continues after the empty reply %j', async (empty) => {
    await ask(empty);
    await ask({ calls: [['pay', { amount: 1 }]] });

    expect(await ask(empty)).toEqual({ messages: [], text: '', calls: [] });
    expect(await ask({ text: 'Done.' })).toMatchObject({ text: 'Done.' });
  });

  it('continues after blank text, an invented name and arguments that are no object', async () => {
    const { calls } = await ask({
      text: '\n\n',
      calls: [
        ['crm/find', { id: 1 }],
        ['pay', [1]],
      ],
    });
    await ask({ text: 'Done.' });

    expect(calls.map((call) => [call.name, call.input])).toEqual([
      ['crm/find', { id: 1 }],
      ['pay', undefined],
    ]);
    expect(lastCalls().map(({ input }) => input)).toEqual([{ id: 1 }, {}]);
  });

  it('continues without tools, even after the model has called one', async () => {
    caller.tools = [];
    await ask({ calls: [['pay', {}]] });

    expect(await ask({ text: 'Done.' })).toMatchObject({ text: 'Done.' });
  });

  it.each<[string, () => Answer, string]>([
    ['a cut-off text', () => ({ text: 'Next, I', end: 'cutOff' }), 'cut off'],
    ['a cut-off call', () => ({ calls: [['pay', {}]], end: 'cutOff' }), 'cut off'],
    ['a refusal', () => ({ text: "I won't.", end: 'refused' }), "I won't."],
    ['spent credits', () => provider.fail(402), '402 No.'],
    ['a wrong key', () => provider.fail(401), '401 No.'],
  ])('gives up after %s', async (_, answer, message) => {
    expect(await failure(answer())).toMatchObject({
      nonRetryable: true,
      type: expect.not.stringMatching('Context'),
      message: saying(message),
    });
  });

  it.each<[string, () => Answer, string]>([
    ['an outage', () => provider.fail(529, 'No.', {}, { 'retry-after': 'soon' }), '529 No.'],
    ['a rate limit that mentions a quota', () => provider.fail(429, 'Quota exceeded.'), 'Quota exceeded.'],
    ['a rate limit on input tokens', () => provider.fail(429, 'The input token count per minute is 9.'), '429'],
    ["a gateway's own error", () => ({ status: 502, body: ['Upstream is down.'] }), 'Upstream is down.'],
  ])('is retried after %s', async (_, answer, message) => {
    expect(await failure(answer())).toMatchObject({
      nonRetryable: false,
      nextRetryDelay: undefined,
      message: saying(message),
    });
    expect(provider.received).toHaveLength(1);
  });

  it('is retried after an error with status 200', async () => {
    const answer = provider.fail(200, 'No.', { type: 'server_error', code: 'server_error' });

    expect(await failure(answer)).toMatchObject({ nonRetryable: false, message: saying('No.') });
  });

  it('waits for the seconds or until the date in Retry-After', async () => {
    const delay = (value: string) => failure(provider.fail(429, 'No.', {}, { 'retry-after': value }));

    expect(await delay('7')).toMatchObject({ nonRetryable: false, nextRetryDelay: 7_000 });
    expect(await delay(new Date(Date.now() + 3_600_000).toUTCString())).toMatchObject({
      nextRetryDelay: expect.closeTo(3_600_000, -6),
    });
  });

  it('aborts its request when it is cancelled', async () => {
    const activity = createActivity();
    const ended = caller.ask('hang', activity).catch((error: unknown) => error);
    await until('the request', () => provider.received.length > 0);
    activity.cancel();

    expect(await ended).toBeInstanceOf(CancelledFailure);
    await until('the connection to close', () => provider.pending === 0);
  });
});

describe('a model call', () => {
  it.each<[ProviderName, number, string, object?]>([
    ['openai', 400, 'Your input exceeds the context window of this model.'],
    ['anthropic', 400, 'prompt is too long: 210000 tokens > 200000 maximum'],
    ['anthropic', 413, 'Request exceeds the maximum size'],
    ['google', 400, 'The input token count (1200000) exceeds the maximum number of tokens allowed (1048576).'],
    ['bedrock', 400, 'Input is too long for requested model.'],
    ['compatible', 400, "This model's maximum context length is 128000 tokens."],
    ['openai', 429, 'Request too large for gpt-5.6 on tokens per min (TPM): Limit 30000, Requested 41230.'],
    ['anthropic', 400, 'input length and `max_tokens` exceed context limit: 190000 + 32000 > 200000'],
    ['bedrock', 400, 'The model returned the following errors: too many total text bytes: 9000001 > 9000000'],
    ['compatible', 400, "This model's maximum prompt length is 131072 but the request contains 200000 tokens."],
    ['compatible', 500, 'the request exceeds the available context size, try increasing it'],
    ['compatible', 400, 'Your request exceeded model token limit: 131072'],
    ['compatible', 422, '`inputs` tokens + `max_new_tokens` must be <= 8192.'],
    ['compatible', 200, "This endpoint's maximum context length is 8192 tokens.", { code: 400 }],
    ['compatible', 400, 'Reduce the length of the messages.', { code: 'context_length_exceeded' }],
  ])('reports a full context when %s says %i %s', async (name, status, message, details = {}) => {
    use(name);

    expect(await failure(provider.fail(status, message, details))).toMatchObject({
      nonRetryable: true,
      type: 'ContextTooLong',
    });
  });

  it('reports a context that fills up during the reply', async () => {
    use('anthropic');
    const body = {
      type: 'message',
      content: [],
      stop_reason: 'model_context_window_exceeded',
      usage: { input_tokens: 1, output_tokens: 1 },
    };

    expect(await failure({ status: 200, body })).toMatchObject({ nonRetryable: true, type: 'ContextTooLong' });
  });

  it.each<[ProviderName, string, object]>([
    ['openai', 'No.', { code: 'insufficient_quota' }],
    ['compatible', 'No.', { type: 'insufficient_quota', code: null }],
    ['anthropic', 'No.', { details: { error_code: 'enforced_spend_limit_reached' } }],
    ['google', 'No.', { details: [{ violations: [{ quotaId: 'GenerateRequestsPerDayPerProjectPerModel' }] }] }],
    ['bedrock', 'Too many tokens per day, please wait before trying again.', {}],
  ])('gives up when the quota at %s is spent', async (name, message, details) => {
    use(name);

    expect(await failure(provider.fail(429, message, details))).toMatchObject({
      nonRetryable: true,
      message: saying('429'),
    });
  });

  it("waits for the delay in the body of Google's rate limit", async () => {
    use('google');

    expect(await failure(provider.fail(429, 'No.', { details: [{ retryDelay: '34s' }] }))).toMatchObject({
      nonRetryable: false,
      nextRetryDelay: 34_000,
    });
  });

  it.each([
    ['a blocked prompt', { promptFeedback: { blockReason: 'SAFETY' } }, true],
    ['a malformed call', { candidates: [{ finishReason: 'MALFORMED_FUNCTION_CALL' }] }, false],
  ])("doesn't take %s at Google for an empty reply", async (_, body, nonRetryable) => {
    use('google');

    expect(await failure({ status: 200, body })).toMatchObject({ nonRetryable });
  });

  it('is retried if the connection breaks', async () => {
    use('anthropic');
    const ended = failure('hang');
    await until('the request', () => provider.received.length > 0);
    provider.disconnect();

    expect(await ended).toMatchObject({ nonRetryable: false });
  });

  it('waits ten minutes for a reply', async () => {
    use('anthropic');
    provider.script = ['hang'];
    const program = fileURLToPath(new URL('children/slow-model-call.ts', import.meta.url));
    const child = execa(process.execPath, ['--import', 'tsx', program, JSON.stringify(provider.settings())]);
    await until('the request', () => provider.received.length > 0);
    child.stdin.write('\n');

    expect(JSON.parse((await child).stdout)).toMatchObject({
      endedMs: expect.closeTo(600_000, -4),
      failure: { nonRetryable: false },
    });
  });
});

describe('a call to a compatible server', () => {
  beforeEach(() => use('compatible'));

  function reply(reason: string | null, message: object = { content: 'Done.' }): Answer {
    return { status: 200, body: { choices: [{ finish_reason: reason, message }] } };
  }

  it.each(['eos', null])(
    'accepts a reply that ends with %s, and estimates its tokens if it reports none',
    async (reason) => {
      expect(await ask(reply(reason))).toEqual({ messages: [expect.anything()], text: 'Done.', calls: [] });
      expect(caller.outcomes[0]?.tokens?.input).toBeGreaterThan(JSON.stringify(TOOLS).length / 5);
      expect(caller.outcomes[0]?.tokens?.output).toBeGreaterThan(0);
    },
  );

  it.each<[string, Answer, boolean]>([
    ['a filtered reply', reply('content_filter'), true],
    ['a reply that the provider broke off', reply('error'), false],
    ['a response without a reply', { status: 200, body: { choices: [] } }, false],
  ])('fails after %s', async (_, answer, nonRetryable) => {
    expect(await failure(answer)).toMatchObject({ nonRetryable });
  });

  it("sends the signature of Gemini's call back", async () => {
    const extra = { extra_content: { google: { thought_signature: 'signed' } } };
    await ask(reply('stop', { tool_calls: [{ id: 'a', function: { name: 'pay', arguments: '{}' }, ...extra }] }));
    await ask({ text: 'Done.' });

    expect(JSON.parse(provider.received[1]?.body ?? '').messages[2].tool_calls).toMatchObject([extra]);
  });
});
