import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { govern, NothingHappened, type ContextCall, type GovernOptions } from '../../packages/tools/index.ts';
import { CallWorld } from '../support/call-world.ts';
import { until } from '../support/until.ts';
import { catchWarnings, createToolHelpers, errorOf, type Input } from './support.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: cancel, when: context.order.user != "mia", because: this is not the customer's order }
  - { tool: cancel, when: context.order.status != "pending", because: the order has left }
allow:
  - { tool: cancel, when: context.order.total <= 100 }
  - { tool: book }
  - { tool: note, irreversible: false }
ask:
  - { tool: cancel, editable: [order] }
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

const { access, aTool, approve, startProxy } = createToolHelpers(() => world);

const anOrder = (more: object = {}) => ({ user: 'mia', status: 'pending', total: 40, ...more });

const refuse = (): never => {
  throw Object.assign(new Error('not enough balance'), { status: 402 });
};

describe('context', () => {
  it('denies by a fact, which the model neither sets nor reads', async () => {
    const { call, spy } = aTool('cancel', { context: { order: anOrder({ user: 'tom-the-owner' }) } });
    const { status, message } = await errorOf(call({ context: { order: anOrder() } }));

    expect({ status, message }).toEqual({ status: 'denied', message: expect.stringContaining("customer's order") });
    expect(message).not.toContain('tom-the-owner');
    expect(spy).not.toHaveBeenCalled();
  });

  it('gives a repeat the stored result, although the facts have changed or cannot be found', async () => {
    const context = vi.fn<(input: Input, call: ContextCall) => object>(() => ({ order: anOrder() }));
    const { call, spy } = aTool('cancel', { context });
    await call({ order: 'A-1' }, { callId: 'first' });
    context.mockReturnValueOnce({ order: anOrder({ status: 'cancelled' }) }).mockImplementation(refuse);

    expect(await call({ order: 'A-1' })).toBe('ok');
    expect(await call({ order: 'A-1' })).toBe('ok');
    expect(context.mock.calls[0]).toMatchObject([{ order: 'A-1' }, { tool: 'cancel', runtime: { callId: 'first' } }]);
    expect(spy).toHaveBeenCalledOnce();
  });

  it('does not cancel an order that ships while its cancellation waits, and prints where to decide', async () => {
    const [order, warnings] = [anOrder({ total: 250 }), catchWarnings()];
    const { call, spy, asked } = aTool('cancel', { context: () => ({ order }) });
    const running = errorOf(call({}));
    const id = await asked();
    await until('the wait', () => warnings.length > 0);
    order.status = 'shipped';
    await approve(id);

    expect(await running).toMatchObject({ status: 'denied', message: expect.stringContaining('has left') });
    expect(warnings).toEqual([expect.stringMatching(`cancel needs approval.*mandate approve ${id}$`)]);
    expect(spy).not.toHaveBeenCalled();
  });

  it.each([
    ['own', 'ok'],
    ['foreign', 'denied'],
  ])('judges an edit to the %s order by the facts of that order', async (edited, result) => {
    const context = ({ order }: Input) => ({
      order: anOrder({ total: 250, user: order === 'foreign' ? 'tom' : 'mia' }),
    });
    const { call, spy, asked } = aTool('cancel', { context, waitSeconds: 0 });
    await errorOf(call({ order: 'A-1' }));
    await approve(await asked(), { edits: { order: edited } });

    expect(await call({ order: 'A-1' }).catch(({ status }: { status: string }) => status)).toBe(result);
    expect(spy.mock.calls.map(([input]) => input)).toEqual(result === 'ok' ? [{ order: edited }] : []);
  });

  it('looks the facts up again after an outage', async () => {
    const order = anOrder();
    const context = vi.fn<() => object>(() => ({ order }));
    const { call, spy } = aTool('cancel', { context });
    await world.stopServer();
    const running = errorOf(call({}));
    await until('the first try', () => context.mock.calls.length > 0);
    order.status = 'shipped';
    // The try before this one has certainly failed.
    context.mockClear();
    await until('the next try', () => context.mock.calls.length > 0);
    await world.startServer();

    expect(await running).toMatchObject({ status: 'denied' });
    expect(spy).not.toHaveBeenCalled();
  });

  it('leaves no claim behind if its answer is lost and the next look-up fails', async () => {
    await world.clearTurns();
    const context = vi.fn<() => object>(refuse).mockReturnValueOnce({ order: anOrder() });
    const url = await startProxy(() => context.mock.calls.length === 1);
    const { call, spy } = aTool('cancel', { context, url });

    expect(await call({})).toBe('ok');
    expect(spy).toHaveBeenCalledOnce();
  });

  it.each<[string, () => unknown, RegExp]>([
    ['throws', refuse, /not enough balance/],
    ['hangs', () => new Promise(() => undefined), /10 seconds/],
    ['returns 10 MB', () => ({ text: 'x'.repeat(10_000_000) }), /limit is 32768/],
    ['returns no JSON', () => ({ orders: new Map() }), /orders is a Map/],
    ['returns a list', () => [], /must be an object/],
  ])('claims nothing if the look-up %s, and tells only the program why', async (_, lookUp, reason) => {
    const warnings = catchWarnings();
    const context = vi.fn<() => object>(() => ({})).mockImplementationOnce(lookUp as () => object);
    const { call, spy } = aTool('book', { context });
    const { status, message, cause } = await errorOf(call({}));

    expect({ status, cause }).toMatchObject({ status: 'failed', cause: { message: expect.stringMatching(reason) } });
    expect(message).not.toMatch(reason);
    expect(warnings).toEqual([expect.stringMatching(reason)]);
    expect(spy).not.toHaveBeenCalled();
    expect(await call({})).toBe('ok');
  });

  it('tells the model why if the look-up throws NothingHappened', async () => {
    const { call, spy } = aTool('book', { context: () => Promise.reject(new NothingHappened('no such order')) });

    expect(await errorOf(call({}))).toMatchObject({
      status: 'failed',
      message: expect.stringMatching(/^Not done: no such order\. Correct/),
    });
    expect(spy).not.toHaveBeenCalled();
  });

  it('ends a look-up when the run is aborted', async () => {
    const aborting = new AbortController();
    const context = vi.fn<(input: Input, call: ContextCall) => Promise<object>>(
      () => new Promise(() => aborting.abort()),
    );
    const { call } = aTool('book', { context });

    await expect(call({}, { signal: aborting.signal })).rejects.toMatchObject({ name: 'AbortError' });
    expect(context.mock.calls[0]?.[1].signal.aborted).toBe(true);
  });

  it('never allows by a missing fact', async () => {
    const { call, spy } = aTool('cancel', { context: () => ({ order: undefined }) });

    expect(await errorOf(call({}))).toMatchObject({ status: 'denied' });
    expect(spy).not.toHaveBeenCalled();
  });
});

describe('errors and repeats', () => {
  it.each<[string, string, GovernOptions<Input>]>([
    ['that nothingHappened accepts', 'book', { nothingHappened: ({ status }) => status === 402 }],
    ['of a reversible tool', 'note', {}],
  ])('executes again after an error %s, also with the same call id', async (_, name, options) => {
    const { call, spy } = aTool(name, options);
    spy.mockImplementationOnce(refuse);

    expect(await errorOf(call({}, { callId: 'a' }))).toMatchObject({
      status: 'failed',
      message: expect.stringContaining('not enough balance'),
      cause: { status: 402 },
    });
    expect(await call({}, { callId: 'a' })).toBe('ok');
  });

  it.each<[string, unknown]>([
    ['declines', () => false],
    ['throws', refuse],
    ['returns a promise', async () => false],
  ])('keeps the outcome unknown, and quotes the error, if nothingHappened %s', async (_, test) => {
    const { call, spy } = aTool('book', { nothingHappened: test as () => boolean }, refuse);
    const unknown = { status: 'unknown', message: expect.stringContaining('not enough balance') };

    expect([await errorOf(call({})), await errorOf(call({}))]).toMatchObject([unknown, unknown]);
    expect(spy).toHaveBeenCalledOnce();
  });

  it('does not know the outcome of a reversible stream that is abandoned', async () => {
    const write = govern(async function* note() {
      yield* [1, 2];
    }, access());
    const parts = write();
    await parts.next();
    await parts.return();

    expect(await errorOf(write().next())).toMatchObject({ status: 'unknown' });
  });

  it('asks a person before it repeats a call with a new id', async () => {
    const { call, spy, asked } = aTool('book', { repeatable: 'ask' });
    const callId = randomUUID();
    await call({}, { callId });
    await call({}, { callId });
    const running = call({});
    const id = await asked();
    expect(spy).toHaveBeenCalledOnce();
    await approve(id);

    expect(await running).toBe('ok');
    expect(spy).toHaveBeenCalledTimes(2);
  });
});
