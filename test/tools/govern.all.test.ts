import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Clock } from '../../src/server/frame/clock.ts';
import { readTimelineEvents } from '../../src/server/record/timeline-event.ts';
import {
  govern,
  mustWait,
  NothingHappened,
  runApproved,
  runCall,
  type GovernOptions,
} from '../../packages/tools/index.ts';
import { built } from '../cli/support/built.ts';
import { issueAgentKey } from '../support/agent-key.ts';
import { CallWorld } from '../support/call-world.ts';
import { SELF_SIGNED } from '../support/self-signed.ts';
import { until } from '../support/until.ts';
import { catchWarnings, createToolHelpers, errorOf, startServer, type Input } from './support.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/tools/', import.meta.url));
const MORE_RULES = `  - { tool: cancel, when: context.status != "pending" }
  - { tool: refund, when: has(input.limited) && input.amount != context.amount }
allow:
  - { tool: ping }
  - { tool: note, irreversible: false }
  - { tool: cancel }`;
const RULES = readFileSync(`${EXAMPLE}mandate.rules.yaml`, 'utf8')
  .replace('allow:', MORE_RULES)
  // All tests share this budget, and each released version spends more of it.
  .replace('max: 500,', 'max: 50000,');

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

// `ping` is allowed, and a `refund` of 250 asks.
const { access, aTool, approve, startProxy } = createToolHelpers(() => world);

describe('duplicate calls', () => {
  it('executes twenty at once one time, and gives each the result', async () => {
    const { call, spy } = aTool('ping', {}, () => ({ pong: 1 }));

    expect(await Promise.all(Array.from({ length: 20 }, () => call({ n: 1 })))).toEqual(
      Array.from({ length: 20 }, () => ({ pong: 1 })),
    );
    expect(spy).toHaveBeenCalledOnce();
  });

  it('executes a repeatable tool once for each call id', async () => {
    const { call, spy } = aTool('ping', { repeatable: true });
    for (const callId of ['a', 'a', 'b'.repeat(3_000)]) await call({}, { callId });

    expect(spy).toHaveBeenCalledTimes(2);
  });

  it('needs approval to repeat a repeatable call that has no ID', async () => {
    const { call, spy } = aTool('ping', { repeatable: true, waitSeconds: 0 });
    await call({});
    const { status, actionId = '' } = await errorOf(call({}));
    expect([status, spy.mock.calls.length]).toEqual(['waiting', 1]);

    await approve(actionId);
    await call({});
    expect(spy).toHaveBeenCalledTimes(2);
  });

  it.each<[string, (id: string) => object[]]>([
    ['the AI SDK', (toolCallId) => [{ toolCallId, messages: [] }]],
    ['OpenAI Agents', (callId) => [{ context: {}, usage: {} }, { toolCall: { callId } }]],
    ['LangChain', (id) => [{ recursionLimit: 25, toolCall: { id } }]],
    ['Mastra', (toolCallId) => [{ requestContext: {}, observe: {}, agent: { toolCallId } }]],
    ["Claude's SDK", (id) => [{ requestId: 1, sendNotification: {}, _meta: { 'claudecode/toolUseId': id } }]],
  ])('takes the ID of a repeatable function from the context of %s', async (_, toContext) => {
    const { call, spy } = aTool('ping', { repeatable: true, waitSeconds: 0 });
    for (const id of ['a', 'a', 'b']) await Reflect.apply(call, undefined, [{}, ...toContext(id)]);

    expect(spy).toHaveBeenCalledTimes(2);
  });

  it('holds back a result that a later call may have replaced', async () => {
    const options = { ...access(), waitSeconds: 0 };
    const pick = (seat: string) => runCall({ tool: 'ping', input: { seat } }, () => seat, options);
    await pick('12A');
    await pick('14C');

    expect(await errorOf(pick('12A'))).toMatchObject({ status: 'waiting' });
  });

  it('joins calls with one key across sessions, and refuses other arguments', async () => {
    const { call, spy } = aTool('ping', { key: ({ order }) => String(order) });
    const order = randomUUID();
    await call({ order, n: 1 });

    expect(await errorOf(call({ order, n: 1 }, { session: 'other' }))).toMatchObject({ status: 'done' });
    expect(await call({ order, n: 1 })).toBe('ok');
    expect(await errorOf(call({ order, n: 2 }))).toMatchObject({ status: 'conflict' });
    expect(spy).toHaveBeenCalledOnce();
  });

  it.each([
    ['is not to be stored', { store: false }, 'secret'],
    ['is no JSON', {}, new Map([['a', 1]])],
    ['is above the limit', {}, 'x'.repeat(17_000_000)],
  ])('returns a result that %s, and tells a second call that it has run', async (_, options, result) => {
    const { call, spy } = aTool('ping', options, () => result);

    expect((await call({})) === result).toBe(true);
    const { status, actionId = '' } = await errorOf(call({}));
    expect(status).toBe('done');
    expect((await world.client.draft(actionId)).receipt).not.toHaveProperty('result');
    expect(spy).toHaveBeenCalledOnce();
  });

  it('gives a second call a result of 12 MB', async () => {
    const result = 'x'.repeat(12_000_000);
    const { call, spy } = aTool('ping', {}, () => result);

    expect([await call({}), await call({})].map((each) => each === result)).toEqual([true, true]);
    expect(spy).toHaveBeenCalledOnce();
  });
});

describe('waiting', () => {
  it.each([600, Infinity])('shows a wait of %d s in the inbox, up to the deadline', async (waitSeconds) => {
    const startMs = Date.now();
    const { call, asked } = aTool('refund', { waitSeconds });
    const running = call({ amount: 250 });
    const id = await asked();
    const { waitsUntil = '', deadline } = await until('the wait', async () =>
      (await world.client.inbox()).find((row) => row.requestId === id && row.waitsUntil !== undefined),
    );
    await approve(id);
    await running;

    expect(Date.parse(waitsUntil)).toBeGreaterThanOrEqual(startMs + 599_000);
    expect(Math.sign(Date.parse(deadline) - Date.parse(waitsUntil))).toBe(waitSeconds === Infinity ? 0 : 1);
  });

  it('lists a call once in its session and once in the timeline of its agent', async () => {
    const session = randomUUID();
    const { call, asked } = aTool('refund', { session });
    await aTool('ping', { session }).call({});
    const running = call({ amount: 250 });
    await approve(await asked());
    await running;
    await errorOf(call({ amount: 9_000 }));

    const { timelines } = world.mandate.store;
    const sessionId = `support/${session}`;
    for (const items of [
      await timelines.listOfSession({ sessionId, stage: undefined, limit: 9 }),
      await timelines.listOfAgent({ agent: 'support', period: { from: '', to: '9999' }, limit: 9 }),
    ]) {
      const events = await readTimelineEvents(items, world.mandate.store, new Clock(Date.now(), 'UTC'));
      expect(events.filter((event) => event.sessionId === sessionId)).toMatchObject([
        { kind: 'rejected', href: undefined },
        { kind: 'done', notes: expect.arrayContaining(['Decided by ana']), href: expect.stringMatching(/^\/requests/) },
        { kind: 'done', subject: { name: 'Ping' }, href: undefined },
      ]);
    }
  });

  it('ends the wait without an effect, and uses the approval in the next call', async () => {
    const { call, spy, asked } = aTool('refund', { waitSeconds: 0.2 });

    expect(await errorOf(call({ amount: 250 }))).toMatchObject({ status: 'waiting' });
    await approve(await asked());
    expect(spy).not.toHaveBeenCalled();
    expect(await call({ amount: 250 })).toBe('ok');
  });

  it('does not pause for a duplicate call that is running, whose end would not resume the run', async () => {
    const pause = vi.fn<() => never>();
    const attempts = new Set<string | undefined>();
    const url = await startProxy((_, body) => (attempts.add(/"attempt":"(.*?)"/.exec(body)?.[1]), false));
    const { call, spy } = aTool('ping', { pause, url }, () => until('the second call', () => attempts.size > 1));
    const first = call({});
    await until('the execution', () => spy.mock.calls.length === 1);

    expect(await Promise.all([first, call({})])).toEqual([true, true]);
    expect(pause).not.toHaveBeenCalled();
  });

  it('claims nothing after an abort', async () => {
    const { call, spy, asked } = aTool('refund');
    const aborting = new AbortController();
    const running = call({ amount: 250 }, { signal: aborting.signal });
    const id = await asked();
    aborting.abort();

    await expect(running).rejects.toMatchObject({ name: 'AbortError' });
    await approve(id);
    expect(await world.client.draft(id)).toMatchObject({ status: 'approved' });
    expect(spy).not.toHaveBeenCalled();
  });

  it('gives back a claim that arrives after an abort', async () => {
    const aborting = new AbortController();
    const url = await startProxy(() => (aborting.abort(), false));
    const { call, spy } = aTool('ping', { url });
    const { actionId = '' } = await errorOf(call({}, { signal: aborting.signal }));

    expect(await world.client.draft(actionId)).toMatchObject({ status: 'completed_with_error' });
    expect(spy).not.toHaveBeenCalled();
  });

  it('goes on waiting while Mandate restarts', async () => {
    const { call, asked } = aTool('refund');
    const running = call({ amount: 250 });
    const id = await asked();
    await world.stopServer();
    await approve(id);
    await world.startServer();

    expect(await running).toBe('ok');
  });

  it('executes once if the answers to its claim and to its report are lost', async () => {
    const seen = new Set<string>();
    const { call, spy } = aTool('ping', { url: await startProxy((path) => seen.size < seen.add(path).size) });

    expect(await call({})).toBe('ok');
    expect(await call({})).toBe('ok');
    expect(spy).toHaveBeenCalledOnce();
  });

  it('leaves no unknown outcome of a claim whose answer was lost for too long', async () => {
    const lost = new Set<string>();
    const url = await startProxy(async (_, body, answer) => {
      const { attempt } = JSON.parse(body) as { attempt: string };
      if (lost.has(attempt)) return false;
      lost.add(attempt);
      await world.report((JSON.parse(answer) as { id: string }).id, { attempt, outcome: 'unknown', error: 'overdue' });
      return true;
    });
    const script = `import mandate_tools
print(mandate_tools.govern(session="${randomUUID()}", name="ping", retry_seconds=200)(lambda: "ok")())`;
    const env = {
      ...environment(),
      MANDATE_URL: url,
      PYTHONPATH: fileURLToPath(new URL('../../packages/python', import.meta.url)),
    };

    expect(await aTool('ping', { url }).call({})).toBe('ok');
    expect((await execa('python3', ['-B', '-c', script], { env })).stdout).toBe('ok');
  });
});

it('refuses the call of a Mastra sub-agent whose conversation is not known', async () => {
  const execute = vi.fn<(input: Input, context: object) => string>(() => 'ok');
  const tool = govern({ id: 'ping', requireApproval: false, execute }, { ...access(), session: undefined });
  const requestContext = new Map([['MastraMemory', { memoryConfig: { lastMessages: false, generateTitle: false } }]]);
  const thread = `chat-${randomUUID()}-${randomUUID()}`;
  const call = async (threadId: string): Promise<unknown> =>
    tool.execute({}, { agent: { threadId, resourceId: 'kim-helper' }, requestContext });

  expect(await call(thread)).toBe('ok');
  expect((await errorOf(call(`${thread}-${randomUUID()}`))).message).toContain('as session');
  expect(execute).toHaveBeenCalledOnce();
});

describe('a Mastra agent that may have an unregistered supervisor', () => {
  function delegate(options: GovernOptions<Input, string>): Promise<unknown> {
    const execute = async (_input: Input, _context: object): Promise<string> => 'ok';
    const tool = govern({ id: 'ping', requireApproval: false, execute }, { ...access(), ...options });
    const agent = { agentId: 'clerk', threadId: `chat-${randomUUID()}`, resourceId: 'kim-helper' };
    return tool.execute({}, { agent });
  }

  it('is refused, and told how to name its conversation', async () => {
    expect((await errorOf(delegate({ session: undefined }))).message).toContain('new Mastra({ agents })');
  });

  it.each([
    ['a session', {}],
    ['watch', { session: undefined, watch: true }],
  ])('runs with %s', async (_, options) => {
    expect(await delegate(options)).toBe('ok');
  });
});

describe('errors of the tool', () => {
  const hangUp = (): never => {
    throw new Error('socket hang up');
  };

  it('keeps the outcome unknown if lookUp fails too', async () => {
    const { call, spy } = aTool('ping', { lookUp: hangUp }, hangUp);

    expect(await errorOf(call({}))).toMatchObject({ status: 'unknown', cause: { message: 'socket hang up' } });
    expect(await errorOf(call({}))).toMatchObject({ status: 'unknown' });
    expect(spy).toHaveBeenCalledOnce();
  });

  it.each([[false], [[]]])('keeps the outcome unknown if lookUp returns %j', async (found) => {
    const { call } = aTool('ping', { lookUp: () => found }, hangUp);

    expect(await errorOf(call({}))).toMatchObject({ status: 'unknown' });
  });

  it('settles an unknown outcome with what lookUp finds', async () => {
    const lookUp = vi
      .fn<(input: Input, actionId: string) => unknown>()
      .mockReturnValueOnce(undefined)
      .mockReturnValueOnce('found');
    const { call, spy } = aTool('ping', { lookUp }, hangUp);
    const { actionId = '' } = await errorOf(call({ n: 1 }));

    expect(await call({ n: 1 })).toBe('found');
    expect(await call({ n: 1 })).toBe('found');
    expect(lookUp).toHaveBeenLastCalledWith({ n: 1 }, actionId);
    expect(await world.client.draft(actionId)).toMatchObject({ status: 'completed' });
    expect(spy).toHaveBeenCalledOnce();
  });

  it('executes again after NothingHappened', async () => {
    const { call, spy } = aTool('ping');
    spy.mockRejectedValueOnce(new NothingHappened('There is no such order.'));

    expect(await errorOf(call({}))).toMatchObject({
      status: 'failed',
      message:
        'Not done: There is no such order. Correct the call if it has a mistake. Otherwise tell the user that it could not be done.',
    });
    expect(await call({})).toBe('ok');
  });

  it.each([
    [{ error: 'The bank is busy.' }, 'unknown'],
    [{ ok: false, error: { code: 503 }, retry: true }, 'unknown'],
    [{ success: false, error: 'busy' }, 'unknown'],
    [{ isError: true, content: 'busy' }, 'unknown'],
    [{ id: 'r-1', error: 'The receipt was not sent.' }, 'result'],
    [{ error: '' }, 'result'],
    [{ error: null }, 'result'],
    [{ error: [] }, 'result'],
  ])('returns %j unchanged, and answers a retry with: %s', async (result, retried) => {
    const { call, spy } = aTool('ping', {}, () => result);

    expect(await call({})).toBe(result);
    expect(
      await call({}).then(
        () => 'result',
        ({ status }: { status: string }) => status,
      ),
    ).toBe(retried);
    expect(spy).toHaveBeenCalledOnce();
  });

  it.each<[string, (parts: Generator<string>) => Iterable<string> | AsyncIterable<string>]>([
    ['a generator', (parts) => parts],
    ['an async iterable', (parts) => ({ [Symbol.asyncIterator]: () => Readable.from(parts).iterator() })],
    ['a stream of Node', (parts) => Readable.from(parts)],
    ['a web stream', (parts) => ReadableStream.from(parts)],
  ])('records the outcome of a function that returns %s only at its end', async (_, wrap) => {
    function* pay({ fails }: Input): Generator<string> {
      yield 'paying';
      if (fails === true) hangUp();
    }
    const { call, spy } = aTool('ping', {}, (input) => wrap(pay(input)));
    const readAll = async (parts: unknown): Promise<unknown> => Readable.from(parts as Iterable<string>).toArray();
    const unread = await call({});

    expect(await world.client.draft(spy.mock.calls[0]?.[1].actionId ?? '')).toMatchObject({ status: 'executing' });
    expect(await readAll(unread)).toEqual(['paying']);
    expect(await errorOf(call({}))).toMatchObject({ status: 'done' });
    await expect(call({ fails: true }).then(readAll)).rejects.toThrow('socket hang up');
    expect(await errorOf(call({ fails: true }))).toMatchObject({ status: 'unknown' });
  });

  it('stores the last part of a stream, and does not know the outcome of one that is abandoned', async () => {
    const count = govern(async function* ping(input: Input) {
      yield* [1, 2].map((part) => part * Number(input['n']));
    }, access());
    const read = async (input: Input, most = Infinity): Promise<number[]> => {
      const parts = [];
      for await (const part of count(input)) if (parts.push(part) === most) break;
      return parts;
    };

    expect(await read({ n: 1 })).toEqual([1, 2]);
    expect(await read({ n: 1 })).toEqual([2]);
    expect(await read({ n: 2 }, 1)).toEqual([2]);
    expect(await errorOf(read({ n: 2 }))).toMatchObject({ status: 'unknown' });
  });
});

describe('the arguments', () => {
  class Card {
    readonly #number = '4242';
    reveal(): string {
      return this.#number;
    }
  }

  it('keep their values and types while a call waits', async () => {
    const { call, spy, asked } = aTool('refund');
    const order = { lines: [250] };
    const input = { amount: 250, order, day: new Date(0), card: new Card(), bytes: Buffer.from('a') };
    const running = call(input);
    const id = await asked();
    input.amount = 9_000;
    input.order.lines.push(8_750);
    input.day.setFullYear(2000);
    await approve(id);
    await running;

    const got = spy.mock.calls[0]?.[0] as typeof input;
    expect(got).toStrictEqual({ ...input, amount: 250, order: { lines: [250] }, day: new Date(0) });
    expect(got.card.reveal()).toBe('4242');
  });

  it('are not changed by key, by context, or for lookUp by the tool', async () => {
    const spoil = (input: Input): object => Object.assign(input, { amount: 9_000 });
    const seen: unknown[] = [];
    const options = { key: (input: Input) => spoil(input) && randomUUID(), context: spoil };
    const { call } = aTool('ping', { ...options, lookUp: (input) => input }, (input) => {
      seen.push(input['amount']);
      spoil(input);
      throw new Error('socket hang up');
    });

    expect(await call({ amount: 1 })).toEqual({ amount: 1 });
    expect(seen).toEqual([1]);
  });

  it('can have half an emoji, as can facts and results', async () => {
    const half = '😀'.slice(0, 1);
    const { call, spy } = aTool('ping', { context: { half } }, () => half);
    const input = { text: `😀${half}`, [half]: String.raw`\ud83d` };

    expect(await call(input)).toEqual(half);
    expect(await call(input)).toBe('\uFFFD');
    expect(spy.mock.calls.map(([got]) => got)).toEqual([{ text: '😀\uFFFD', '\uFFFD': String.raw`\ud83d` }]);
  });
});

describe('further arguments of a plain function', () => {
  type AnyCall = (...values: unknown[]) => Promise<unknown>;

  it.each([[{ dryRun: true }], [{ session: 'one', dryRun: true }], [{}, true], [['A-2']], [new Date(0)], [5]])(
    'refuses %j',
    (...further) => {
      const { call } = aTool('ping');

      expect(() => (call as AnyCall)({}, ...further)).toThrow(/ping is governed/);
    },
  );

  it('lets context read them, and fails a function that reads them itself', async () => {
    const context = vi.fn<(input: Input, call: { runtime: unknown }) => Input>(() => ({}));
    const pay = vi.fn<() => string>(() => 'paid');
    const { call } = aTool(
      'ping',
      { context },
      (_, { dryRun }: Input | { dryRun?: never; actionId: string }) => dryRun ?? pay(),
    );

    expect((await errorOf((call as AnyCall)({ n: 1 }, { dryRun: true }))).message).toContain('would not get dryRun');
    expect(pay).not.toHaveBeenCalled();
    expect(await (call as AnyCall)({ n: 2 }, { user: 'mia' })).toBe('paid');
    expect(context.mock.lastCall?.[1].runtime).toEqual({ user: 'mia' });
  });
});

it('executes a call whose key is false as one without a key', async () => {
  const [one, other] = [aTool('ping', { key: () => false }), aTool('ping', { key: () => false })];
  await Promise.all([one.call({}), one.call({}), other.call({})]);

  expect(one.spy.mock.calls.length).toBe(1);
  expect(other.spy.mock.calls.length).toBe(1);
});

it('does not execute an edit that changes the key', async () => {
  const { call, spy, asked } = aTool('refund', { key: ({ amount }) => `edited-${String(amount)}` });
  const running = errorOf(call({ amount: 250 }));
  await approve(await asked(), { edits: { amount: 200 } });

  expect(await running).toMatchObject({ status: 'failed', message: expect.stringContaining('the key depends') });
  expect(spy).not.toHaveBeenCalled();
});

it.each<[string, (options: object) => unknown]>([
  ['govern', (options) => aTool('ping', options)],
  ['a watched tool', (options) => aTool('ping', { ...options, watch: true })],
  ['runCall', (options) => runCall({ tool: 'ping', input: {} }, () => 'ok', { ...access(), ...options })],
  ['mustWait', (options) => mustWait({ tool: 'ping', input: {} }, { ...access(), ...options })],
  ['runApproved', (options) => runApproved({ tools: {}, onOutcome: () => undefined, ...options })],
])('refuses a misspelt option of %s', async (_, use) => {
  await expect(async () => use({ keys: () => 'A-1' })).rejects.toThrow(/option keys is unknown.* url,/);
});

describe('bad input', () => {
  const circle: Input = {};
  circle['self'] = circle;

  it.each<[string, GovernOptions<Input>, Input, RegExp]>([
    ['a wrong key', { agentKey: 'mdk_wrong' }, {}, /key/],
    ['no key', { agentKey: '' }, {}, /MANDATE_AGENT_KEY.*mandate keys create/],
    ['an address without a scheme', { url: 'localhost' }, {}, /MANDATE_URL/],
    ['no session', { session: undefined }, {}, /no session/],
    ['a session that is too long', { session: 's'.repeat(300) }, {}, /session/],
    ['arguments above the limit', {}, { text: 'x'.repeat(3_000_000) }, /limit is 250000/],
    ['a BigInt', {}, { amount: 1n }, /not JSON \(amount is a BigInt\)/],
    ['NaN', {}, { amount: Number.NaN }, /not JSON \(amount is NaN\)/],
    ['a Set', {}, { orders: new Set(['A-1']) }, /not JSON \(orders is a Set\)/],
    ['a key that is NaN', { key: () => Number.NaN }, {}, /key of ping is NaN/],
    ['a key that is a promise', { key: (async () => 'A-1') as never }, {}, /key of ping is a Promise/],
    ['a circle', {}, circle, /not JSON/],
  ])('does not execute with %s', async (_, options, input, message) => {
    const { call, spy } = aTool('ping', options);

    expect(await errorOf(call(input))).toMatchObject({ status: 'invalid', message: expect.stringMatching(message) });
    expect(spy).not.toHaveBeenCalled();
  });

  it('does not execute an approved call after its key is revoked', async () => {
    const { store } = world.mandate;
    const agentKey = await issueAgentKey(store, 'support');
    const { call, spy, asked } = aTool('refund', { agentKey, waitSeconds: 0 });
    await errorOf(call({ amount: 250 }));
    await approve(await asked());
    await store.tokens.revokeWithSessions(agentKey.split('_')[1] ?? '', { by: 'ana', time: new Date().toISOString() });

    expect(await errorOf(call({ amount: 250 }))).toMatchObject({
      status: 'invalid',
      message: expect.stringContaining('revoked'),
    });
    expect(spy).not.toHaveBeenCalled();
  });

  it.each<[string, string, RequestListener]>([
    ['never answers', 'unreachable', () => undefined],
    ['closes the connection', 'unreachable', ({ socket }) => void socket.destroy()],
    ['is a proxy without Mandate', 'unreachable', (_, response) => void response.writeHead(502).end('Bad Gateway')],
    ['is another site', 'invalid', (_, response) => void response.end('{"status":"run"}')],
    ['redirects', 'invalid', (_, response) => void response.writeHead(307, { location: '/sign-in' }).end()],
  ])('does not execute if the server %s', async (_, status, listener) => {
    const { call, spy } = aTool('ping', {
      url: await startServer(listener),
      retrySeconds: status === 'invalid' ? 200 : 0,
    });

    expect(await errorOf(call({}))).toMatchObject({ status, message: expect.stringMatching(/^Not done: /) });
    expect(spy).not.toHaveBeenCalled();
  });

  it('tells the developer about an untrusted certificate, and the model nothing that a customer cannot do', async () => {
    const warnings = catchWarnings();
    const server = createHttpsServer(SELF_SIGNED);
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => server.close().closeAllConnections());
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const error = await errorOf(aTool('ping', { url, retrySeconds: 0 }).call({}));

    expect(error).toMatchObject({ status: 'unreachable', message: expect.not.stringMatching(/mandate/i) });
    expect(warnings).toEqual([expect.stringMatching(/self.signed certificate.*NODE_EXTRA_CA_CERTS/)]);
  });

  it.each([
    [new Map([['refund', () => 1]]), /is neither/],
    [Promise.resolve({}), /is neither/],
    [{ ask: { description: 'Asks the user.', inputSchema: {} } }, /ask is neither/],
    [{ inputSchema: {}, execute: () => 1 }, /no name/],
    [{ refund: { inputSchema: {}, execute: () => 1 } }, /needs the session option/],
    [{ type: 'function', invoke: () => 1 }, /tool\(govern/],
  ])('refuses to wrap %j', (tools, message) => {
    expect(() => govern(tools)).toThrow(message);
  });
});

const environment = () => ({ MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key });

it('runs the example', async () => {
  await built();
  const session = randomUUID();
  const running = execa(process.execPath, [`${EXAMPLE}agent.mjs`, session], { env: environment() });
  await approve(await aTool('refund', { session }).asked(), { edits: { amount: 200 } });
  const { stdout } = await running;

  expect(stdout.match(/pays \d+/g)).toEqual(['pays 40', 'pays 200']);
  expect(stdout).toContain('Denied by rule');
});

// Each result, and how often the tool has run by then.
const RELEASED_RESULTS = ['40 1', '40 1', 'denied 1', '200 2', 'failed 3', 'failed 4', 'unknown 5', 'unknown 5'];

describe.each(['0.9.0', '0.10.0'])('the copies of version %s', (version) => {
  const read = (file: string): Buffer => gunzipSync(readFileSync(new URL(`../releases/${file}.gz`, import.meta.url)));

  it('allows, repeats, denies, waits, edits and fails in JavaScript', async () => {
    const session = randomUUID();
    const program = `${read(`tools-${version}.js`).toString()}
      let runs = 0;
      const refund = govern(function refund({ amount }) {
        runs += 1;
        if (amount < 3) throw new (amount === 1 ? NothingHappened : Error)('refused');
        return amount;
      }, { session: '${session}', retrySeconds: 200 });
      for (const amount of [40, 40, 9000, 250, 1, 1, 2, 2])
        console.log([await refund({ amount }).catch((error) => error.status), runs].join(' '));`;
    const running = execa(process.execPath, ['--input-type=module'], { env: environment(), input: program });
    await approve(await aTool('refund', { session }).asked(), { edits: { amount: 200 } });

    expect((await running).stdout.split('\n')).toEqual(RELEASED_RESULTS);
  });

  it('does the same in Python', async () => {
    const session = randomUUID();
    const program = `${read(`mandate_tools-${version}.py`).toString()}
runs = []
@govern(session="${session}", retry_seconds=200, raises=True)
def refund(amount):
    runs.append(amount)
    if amount < 3:
        raise (NothingHappened if amount == 1 else ValueError)("refused")
    return amount
for amount in [40, 40, 9000, 250, 1, 1, 2, 2]:
    try:
        print(refund(amount), len(runs))
    except CallError as error:
        print(error.status, len(runs))`;
    const running = execa('python3', ['-'], { env: environment(), input: program });
    await approve(await aTool('refund', { session }).asked(), { edits: { amount: 200 } });

    expect((await running).stdout.split('\n')).toEqual(RELEASED_RESULTS);
  });
});

it('passes the tests of the Python file', async () => {
  const file = fileURLToPath(new URL('test_mandate_tools.py', import.meta.url));
  const env = { ...environment(), PYTHONPATH: fileURLToPath(new URL('../../packages/python', import.meta.url)) };
  const running = execa('python3', ['-B', file], { env, reject: false });
  // The Python tests name the edit that they want in the arguments.
  let isRunning = true;
  void running.finally(() => (isRunning = false));
  await until(
    'the end of the Python tests',
    async () => {
      for (const { requestId } of await world.client.inbox({ run: 'session/support/python-edits' })) {
        const { action } = await world.client.request(requestId);
        await approve(requestId, { edits: { amount: action.payload['wanted'] } });
      }
      return !isRunning;
    },
    280,
  );

  expect(await running).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/Ran \d\d tests.*OK/s) });
});
