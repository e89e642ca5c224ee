import { describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { govern, mustWait, runCall, type RunApprovedOptions } from '../../packages/tools/index.ts';
import { createActivityEnvironment } from '../support/activity-environment.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';
import { idOf, useChat } from './chat.ts';
import { errorOf, type Input } from './support.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: '*', when: has(context.isBanned) }]
allow: [{ tool: ping }]
ask: [{ tool: refund, editable: [amount] }]
`;

const chat = useChat(RULES);
const { approve, runPass } = chat;
const optionsOf = (session = 'chat') => ({ ...chat.access, session, later: true, name: 'refund' });
const aSpy = () => vi.fn<(input: Input, context?: unknown) => unknown>(() => 'refunded');

/** Returns a governed tool of the AI SDK's shape, and a function that calls it as the SDK does. */
function aSchemaTool(inputSchema: z.ZodType<Input>, execute = aSpy()) {
  const tool = govern({ inputSchema, execute }, optionsOf());
  return { tool, execute, call: (input: Input) => tool.execute(inputSchema.parse(input), { toolCallId: 'call-1' }) };
}

describe('runApproved', () => {
  it('runs an approved call once with its edits and fresh facts, although three pollers compete', async () => {
    const [spy, context] = [aSpy(), vi.fn<() => object>(() => ({}))];
    const refund = govern((input: Input, call) => spy(input, call), { ...optionsOf(), context, store: false });
    const actionId = await idOf(refund({ amount: 250, day: new Date(0) }, { callId: 'call-1' }));
    expect(await runPass(refund)).toEqual({ delivered: [], errors: [] });
    await approve(actionId, { edits: { amount: 200 } });
    context.mockClear();
    const passes = await Promise.all([runPass(refund), runPass([refund]), runPass(async () => ({ refund }))]);

    expect(spy.mock.calls).toEqual([[{ amount: 200, day: new Date(0) }, { actionId }]]);
    expect(context).toHaveBeenCalled();
    expect(passes.flatMap(({ errors }) => errors)).toEqual([]);
    expect(passes.flatMap(({ delivered }) => delivered)).toMatchObject([
      { status: 'done', actionId, session: 'chat', callId: 'call-1', edits: { amount: 200 }, result: 'refunded' },
    ]);
  });

  it('quotes an object in the message, also in a pass that did not run the tool', async () => {
    const refund = govern((_input: Input) => ({ status: 'queued' }), optionsOf());
    await approve(await idOf(refund({ amount: 250 })));
    const onOutcome = vi.fn<RunApprovedOptions['onOutcome']>().mockRejectedValueOnce(new Error('no such chat'));
    await runPass(refund, { onOutcome });
    const { delivered } = await runPass(refund, { onOutcome });

    expect(delivered).toMatchObject([{ message: expect.stringMatching(/ Result: \{"status":"queued"\}$/) }]);
    expect(delivered[0]).not.toHaveProperty('summary');
    expect(onOutcome.mock.calls).toEqual([delivered, delivered]);
  });

  it('delivers a rejection without the tool, and again with the same id after onOutcome has thrown', async () => {
    const id = await idOf(govern(aSpy(), optionsOf())({ amount: 250 }));
    await castVote(chat.world.client, id, { by: 'ana', verdict: 'reject', reason: 'It has arrived.' });
    await until('the rejection', async () => (await chat.world.client.draft(id)).status === 'rejected');
    const onOutcome = vi.fn<RunApprovedOptions['onOutcome']>().mockRejectedValueOnce(new Error('no such chat'));

    expect(await runPass({}, { onOutcome })).toMatchObject({ delivered: [], errors: [{ actionId: id }] });
    const { delivered } = await runPass({}, { onOutcome });
    expect(delivered).toMatchObject([{ status: 'rejected', message: expect.stringContaining('It has arrived.') }]);
    expect(onOutcome.mock.calls).toEqual([delivered, delivered]);
    expect((await runPass({})).delivered).toEqual([]);
  });

  it('keeps a call due while its tool is unfit, says why once, and runs the others', async () => {
    const spy = aSpy();
    const toolOf = (session: string, more = {}) => govern(spy, { ...optionsOf(session), ...more });
    const unfit: Record<string, [(session: string) => unknown, RegExp]> = {
      renamed: [(session) => toolOf(session, { name: 'pay' }), /no governed tool named refund.*: pay\./],
      ungoverned: [() => ({ refund: spy }), /no governed tool/],
      watched: [(session) => toolOf(session, { watch: true }), /only watched/],
      twice: [(session) => [toolOf(session), toolOf(session)], /several/],
      foreign: [() => toolOf('other'), /session "other"/],
      'without runtime': [
        (session) => toolOf(session, { session: ({ chat }: Input) => (chat as Input)['id'] }),
        /Pass runtime/,
      ],
      'without facts': [(session) => toolOf(session, { context: () => Promise.reject(new Error('down')) }), /facts/],
      hanging: [() => new Promise(() => undefined), /tools has not returned/],
    };
    const sessions = [...Object.keys(unfit), 'fit'];
    await Promise.all(sessions.map(async (session) => approve(await idOf(toolOf(session)({ amount: 250 })))));
    const tools = (session: string) => (unfit[session]?.[0] ?? toolOf)(session) as object;
    const { delivered, errors } = await runPass(tools, { leaseSeconds: 1 });

    expect(delivered).toMatchObject([{ session: 'fit', status: 'done' }]);
    expect(Object.fromEntries(errors.map(({ session, error }) => [session, String(error)]))).toEqual(
      Object.fromEntries(Object.entries(unfit).map(([session, [, text]]) => [session, expect.stringMatching(text)])),
    );
    expect(spy).toHaveBeenCalledOnce();
    await runPass((session) => (session === 'renamed' ? tools(session) : toolOf(session)));
    expect(spy).toHaveBeenCalledTimes(sessions.length - 1);
    expect(chat.warnings.filter((line) => line.includes('session renamed'))).toHaveLength(1);
  });

  it('delivers a denial by fresh facts, and the unknown outcome of a tool that throws or hangs', async () => {
    const runs: Record<string, () => unknown> = {
      denied: () => 'refunded',
      throws: () => Promise.reject(new Error('socket hang up')),
      hangs: () => new Promise(() => undefined),
    };
    let isLater = false;
    const toolOf = (session: string) =>
      govern(runs[session]!, {
        ...optionsOf(session),
        timeoutSeconds: session === 'hangs' ? 1 : 600,
        context: () => (isLater && session === 'denied' ? { isBanned: true } : {}),
      });
    await Promise.all(Object.keys(runs).map(async (session) => approve(await idOf(toolOf(session)()))));
    isLater = true;
    const statuses: Input = {};
    await until('the outcomes', async () => {
      await runPass(toolOf, { onOutcome: ({ session, status }) => (statuses[session] = status) });
      return Object.keys(statuses).length === 3;
    });

    expect(statuses).toEqual({ denied: 'denied', throws: 'unknown', hangs: 'unknown' });
  });

  it("reads a stream to its end, and runs an adapter's call with the session's runtime", async () => {
    const options = { ...chat.access, later: true, session: ({ chat }: { chat: string }) => chat };
    const call = { tool: 'refund', input: { amount: 250 }, runtime: { chat: 'chat' } };
    await approve(await idOf(runCall(call, aSpy(), options)));
    const tools = govern(async function* refund() {
      yield* ['paying', 'paid'];
    }, options);

    expect(await runPass(tools, { signal: AbortSignal.abort() })).toEqual({ delivered: [], errors: [] });
    expect((await runPass(tools, { runtime: (chat) => ({ chat }) })).delivered).toMatchObject([{ result: 'paid' }]);
  });

  it('throws, and runs nothing, after the key is revoked', async () => {
    const spy = aSpy();
    const refund = govern(spy, optionsOf());
    await approve(await idOf(refund({ amount: 250 })));
    const changer = { by: 'ana', time: new Date().toISOString() };
    await chat.world.mandate.store.tokens.revokeWithSessions(chat.access.agentKey.split('_')[1] ?? '', changer);

    expect((await errorOf(runPass(refund))).message).toContain('revoked');
    expect(spy).not.toHaveBeenCalled();
  });

  it.each([{ tools: undefined }, { onOutcome: undefined }, { runtime: {} }, { leaseSeconds: 0 }])(
    'refuses the options %o',
    async (options) => {
      await expect(runPass({}, options as object)).rejects.toThrow(Object.keys(options)[0]);
    },
  );
});

describe("the context of a later call's run", () => {
  const inputSchema = z.object({ amount: z.number() });
  async function runApprovedWith(execute: (input: Input, options: Input) => unknown, context: unknown, more = {}) {
    const tool = govern({ inputSchema, execute }, optionsOf());
    await approve(await idOf(tool.execute({ amount: 250 }, { toolCallId: 'call-1', context })));
    return (await runPass(tool, more)).delivered;
  }

  it.each([
    ['an object', { tenant: 'acme' }, ({ context }: Input) => (context as Input | undefined)?.['tenant']],
    ['a copy of an object', { tenant: 'acme' }, (options: Input) => ({ ...({ ...options }['context'] as Input) })],
    ['a string', 'acme', ({ context }: Input) => context],
  ])('throws without runtime if the tool reads %s', async (_, context, read) => {
    const delivered = await runApprovedWith((_input, options) => read(options), context);

    expect(delivered).toMatchObject([{ status: 'unknown', error: expect.stringContaining('runtime') }]);
  });

  it('throws if runtime returns other members than the one that the tool reads', async () => {
    const read = (_input: Input, { context }: Input) => (context as Input | undefined)?.['tenant'];

    const delivered = await runApprovedWith(read, { tenant: 'acme' }, { runtime: () => ({ tenant: 'acme' }) });

    expect(delivered).toMatchObject([{ status: 'unknown' }]);
  });

  it('is not needed by a tool that only passes its options on', async () => {
    const delivered = await runApprovedWith((_input, options) => ({ ...options })['toolCallId'], { tenant: 'acme' });

    expect(delivered).toMatchObject([{ status: 'done', result: 'call-1' }]);
  });

  it('stays undefined if the first call had none', async () => {
    const delivered = await runApprovedWith((_input, { context }) => context ?? 'none', undefined);

    expect(delivered).toMatchObject([{ status: 'done', result: 'none' }]);
  });

  it('causes one warning for a tool with a second parameter, and none for others', async () => {
    const executes = { reading: (input: Input, _options: Input) => input, ignoring: (input: Input) => input };
    for (const [name, execute] of Object.entries(executes)) {
      const tool = govern({ inputSchema, execute }, { ...optionsOf(), name });
      for (const amount of [1, 2]) await idOf(tool.execute({ amount }, { context: { tenant: 'acme' } }));
    }

    expect(chat.warnings).toEqual([expect.stringMatching(/reading .* pass runtime/)]);
  });
});

it('keeps an approval usable if validating its edit outlasts the permission to start', async () => {
  const execute = aSpy();
  let isSlow = true;
  const validate = (value: unknown) =>
    isSlow && (value as Input)['amount'] === 200 ? new Promise(() => undefined) : { value };
  const tool = govern({ inputSchema: { '~standard': { validate } }, execute }, { ...optionsOf(), timeoutSeconds: 1 });
  await approve(await idOf(tool.execute({ amount: 250 }, {})), { edits: { amount: 200 } });

  expect((await errorOf(tool.execute({ amount: 250 }, {}) as Promise<unknown>)).status).toBe('failed');
  expect(execute).not.toHaveBeenCalled();

  isSlow = false;
  await until('the execution', async () => (await runPass(tool)).delivered.length > 0);
  expect(execute.mock.calls.map(([input]) => input)).toEqual([{ amount: 200 }]);
});

describe('the arguments of a later call', () => {
  const cents = z.number().transform((euros) => euros * 100);

  it('are parsed again only if that restores them', async () => {
    const { tool, call, execute } = aSchemaTool(z.object({ link: z.string().transform((text) => new URL(text)) }));
    await approve(await idOf(call({ link: 'https://shop.example/a' })));
    await runPass(tool);

    expect(execute.mock.calls[0]?.[0]).toStrictEqual({ link: new URL('https://shop.example/a') });
  });

  it('are refused at once if they could never be restored', async () => {
    const { call } = aSchemaTool(z.object({ amount: cents, link: z.string().transform((text) => new URL(text)) }));

    expect(await errorOf(call({ amount: 5, link: 'https://shop.example/a' }) as Promise<unknown>)).toMatchObject({
      status: 'invalid',
      message: expect.stringContaining('cannot use later'),
    });
  });

  it('do not reach a tool whose schema has changed their meaning, but one with a new optional argument', async () => {
    const { call, execute } = aSchemaTool(z.object({ amount: cents, order: z.string() }));
    await approve(await idOf(call({ amount: 5, order: 'A-1' })));
    const changed = [
      z.object({ amount: z.number(), order: z.string() }),
      z.object({ amount: cents, order: z.number() }),
      z.object({ amount: cents }),
      z.object({ amount: cents, order: z.string(), account: z.string() }),
      z.object({ amount: cents, order: z.string(), isFinal: z.boolean().default(true) }),
    ];
    for (const schema of changed) {
      const { errors } = await runPass(aSchemaTool(schema, execute).tool);
      expect(errors.map(({ error }) => String(error))).toEqual([
        expect.stringContaining('schema of the tool has changed'),
      ]);
    }
    expect(execute).not.toHaveBeenCalled();

    await runPass(
      aSchemaTool(z.object({ order: z.string(), amount: cents, tag: z.string().optional() }), execute).tool,
    );
    expect(execute.mock.calls.map(([input]) => input)).toEqual([{ amount: 500, order: 'A-1' }]);
  });

  it('are checked against a JSON schema too', async () => {
    const execute = aSpy();
    const toolOf = (type: string) =>
      govern({ parameters: { type: 'object', properties: { amount: { type } } }, execute }, optionsOf());
    const told = String(await toolOf('number').execute({ amount: 250 }));
    await approve(/request ([\w-]+)/.exec(told)?.[1] ?? '');

    expect(String((await runPass(toolOf('string'))).errors[0]?.error)).toContain('amount: must be string');
    expect((await runPass(toolOf('number'))).delivered).toMatchObject([{ status: 'done' }]);
  });
});

it('refuses later with pause', async () => {
  expect(() => govern(aSpy(), { ...optionsOf(), pause: true })).toThrow('later and pause');
  await expect(mustWait({ tool: 'refund', input: {} }, optionsOf())).rejects.toThrow('later and pause');
});

it.each([
  ['govern', () => govern(aSpy(), optionsOf())({ amount: 250 })],
  ['runCall', () => runCall({ tool: 'refund', input: { amount: 250 } }, aSpy(), optionsOf())],
])('keeps Temporal from retrying an activity whose call runs later, with %s', async (_, activity) => {
  await expect(createActivityEnvironment().run(activity)).rejects.toMatchObject({
    status: 'waiting',
    type: 'Mandate.later',
    nonRetryable: true,
  });
});

describe('remarks', () => {
  it.each([
    [{}, 1],
    [{ remarks: false }, 2],
    [{ remarks: ['reason'] }, 1],
    [{ later: true }, 1],
    [{ later: true, repeatable: true }, 2],
  ])('with %j, a plain function runs %d of two rewordings', async (options, runs) => {
    const spy = aSpy();
    const ping = govern(spy, { ...chat.access, session: 'chat', name: 'ping', waitSeconds: 0, ...options });
    for (const reason of ['wet box', 'damaged items'])
      await ping({ reason }, { callId: reason }).catch(() => undefined);

    expect(spy.mock.calls.length).toEqual(runs);
  });
});

it('reports a missing tool in a field', async () => {
  await approve(await idOf(govern(aSpy(), optionsOf())({ amount: 90 })));
  const reported: unknown[] = [];
  const url = await chat.startProxy((path, body) => {
    if (path.endsWith('/release')) reported.push(body);
    return undefined;
  });

  const { errors } = await runPass({}, { url });

  expect(reported).toMatchObject([{ isToolMissing: true, error: expect.stringContaining('has no governed tool ') }]);
  expect(errors).toHaveLength(1);
});

it('delivers the outcome of a repeat whose run is aborted while the tool runs', async () => {
  const run = new AbortController();
  const refund = govern((_input: Input) => run.abort(), optionsOf());
  await approve(await idOf(refund({ amount: 900 })));
  await refund({ amount: 900 }, { signal: run.signal });

  expect((await runPass(refund)).delivered).toMatchObject([{ status: 'done' }]);
});
