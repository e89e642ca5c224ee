import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toTimelineEvents } from '../../src/server/record/timeline-event.ts';
import { CallError, govern, NothingHappened } from '../../src/tools.ts';
import type { GovernOptions, ToolContext } from '../../src/tools.ts';
import { built } from '../cli/support/built.ts';
import { issueAgentKey } from '../support/agent-key.ts';
import { CallWorld } from '../support/call-world.ts';
import { until } from '../support/until.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/tools/', import.meta.url));
const RULES = readFileSync(`${EXAMPLE}mandate.rules.yaml`, 'utf8').replace('allow:', 'allow:\n  - tool: ping');

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

type Input = Record<string, unknown>;
type Tool = (input: Input, context: ToolContext) => unknown;

// A busy machine must not look like an absent Mandate.
const access = () => ({ url: world.url, agentKey: world.key, retrySeconds: 200, session: randomUUID() });

/** Returns a governed function in a new session. `ping` is allowed, and a `refund` of 250 asks. */
function aTool(name: 'ping' | 'refund', options: GovernOptions<Input> = {}, run: Tool = () => 'ok') {
  const [spy, all] = [vi.fn<Tool>(run), { ...access(), name, ...options }];
  const asked = async (): Promise<string> =>
    until(
      'the request',
      async () => (await world.client.inbox({ run: `session/support/${String(all.session)}` }))[0]?.requestId,
    );
  return { call: govern((input: Input, context) => spy(input, context), all), spy, asked };
}

async function approve(id: string, more: object = {}): Promise<void> {
  await world.client.decide(id, { by: 'ana', verdict: 'approve', ...more });
  // A busy worker applies the decision after the answer.
  await until('the approval', async () => (await world.client.request(id)).status === 'approved');
}

const errorOf = async (call: Promise<unknown>): Promise<CallError> => {
  const error = await call.then(
    (result) => ({ result }),
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(CallError);
  return error as CallError;
};

async function startServer(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Passes requests on to Mandate, and loses the answers that `isLost` picks. */
function startProxy(isLost: (path: string, body: string) => boolean | Promise<boolean>): Promise<string> {
  return startServer((request, response) => {
    void (async () => {
      const [path, body] = [(request.url ?? '').replace('/api', ''), await text(request)];
      const answer = await world.post(path, body);
      const answered = await answer.text();
      if (await isLost(path, body)) response.destroy();
      else response.writeHead(answer.status).end(answered);
    })();
  });
}

describe('equal calls', () => {
  it('executes twenty at once one time, and gives each the result', async () => {
    const { call, spy } = aTool('ping', {}, () => ({ pong: 1 }));

    expect(await Promise.all(Array.from({ length: 20 }, () => call({ n: 1 })))).toEqual(
      Array.from({ length: 20 }, () => ({ pong: 1 })),
    );
    expect(spy).toHaveBeenCalledOnce();
  });

  it('executes a repeatable tool once for each call id', async () => {
    const { call, spy } = aTool('ping', { repeatable: true });
    for (const callId of ['a', 'a', 'b'.repeat(3_000), undefined]) await call({}, { callId });

    expect(spy).toHaveBeenCalledTimes(3);
  });

  it('joins calls with one key across sessions, and refuses other arguments', async () => {
    const { call, spy } = aTool('ping', { key: ({ order }) => String(order) });
    const order = randomUUID();
    await call({ order, n: 1 });

    expect(await call({ order, n: 1 }, { session: 'other' })).toBe('ok');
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
      expect(toTimelineEvents(items).filter((event) => event.sessionId === sessionId)).toMatchObject([
        { kind: 'rejected', href: undefined },
        { kind: 'done', notes: expect.arrayContaining(['Decided by ana']), href: expect.stringMatching(/^\/requests/) },
        { kind: 'done', title: expect.stringContaining('ping'), href: undefined },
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

  it('does not pause for an equal call that is running, whose end would not resume the run', async () => {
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

    expect([await call({}), await call({})]).toEqual(['ok', 'ok']);
    expect(spy).toHaveBeenCalledOnce();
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

  it('settles an unknown outcome with what lookUp finds', async () => {
    const lookUp = vi
      .fn<(input: Input, actionId: string) => unknown>()
      .mockReturnValueOnce(undefined)
      .mockReturnValueOnce('found');
    const { call, spy } = aTool('ping', { lookUp }, hangUp);
    const { actionId = '' } = await errorOf(call({ n: 1 }));

    expect([await call({ n: 1 }), await call({ n: 1 })]).toEqual(['found', 'found']);
    expect(lookUp).toHaveBeenLastCalledWith({ n: 1 }, actionId);
    expect(await world.client.draft(actionId)).toMatchObject({ status: 'completed' });
    expect(spy).toHaveBeenCalledOnce();
  });

  it('executes again after NothingHappened', async () => {
    const { call, spy } = aTool('ping');
    spy.mockRejectedValueOnce(new NothingHappened('There is no such order.'));

    expect(await errorOf(call({}))).toMatchObject({
      status: 'failed',
      message: 'Not executed: There is no such order.',
    });
    expect(await call({})).toBe('ok');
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

    expect([await read({ n: 1 }), await read({ n: 1 }), await read({ n: 2 }, 1)]).toEqual([[1, 2], [2], [2]]);
    expect(await errorOf(read({ n: 2 }))).toMatchObject({ status: 'unknown' });
  });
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

    expect(await errorOf(call({}))).toMatchObject({ status, message: expect.stringMatching(/^Not executed: /) });
    expect(spy).not.toHaveBeenCalled();
  });

  it.each([
    [{ ask: { description: 'Asks the user.', inputSchema: {} } }, /ask is neither/],
    [{ inputSchema: {}, execute: () => 1 }, /no name/],
    [{ refund: { inputSchema: {}, execute: () => 1 } }, /needs the option session/],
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

it('passes the tests of the Python file', async () => {
  const file = fileURLToPath(new URL('test_mandate_tools.py', import.meta.url));
  const env = { ...environment(), PYTHONPATH: fileURLToPath(new URL('../../src', import.meta.url)) };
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
