import { describe, expect, it, vi } from 'vitest';
import { isFinal } from '../../packages/tools/activity.ts';
import { govern, NothingHappened, runCall, type GovernOptions, type LaterOutcome } from '../../packages/tools/index.ts';
import { until } from '../support/until.ts';
import { idOf, useChat } from './chat.ts';
import { errorOf, type Input } from './support.ts';

const chat = useChat(`
approvers: [ana]
allow: [{ tool: refund, when: input.amount < 100 }]
ask: [{ tool: refund, editable: [amount] }]
`);

type Run = (input: Input) => unknown;

const optionsOf = (more: GovernOptions<Input> = {}) => ({
  ...chat.access,
  session: 'chat',
  name: 'refund',
  waitSeconds: 0,
  ...more,
});
const throwOutage = (): never => {
  throw new NothingHappened('The bank is down', { temporary: true });
};
const failingOnce = (first: Run = throwOutage) => vi.fn<Run>(() => 'paid').mockImplementationOnce(first);
const isTemporary = { nothingHappened: () => 'temporary' as const };
const saying = (text: string): unknown => expect.stringContaining(text);

/** Makes passes until one delivers something. None of them may report an error. */
function runToEnd(tools: object): Promise<LaterOutcome[]> {
  return until('the outcome', async () => {
    const { delivered, errors } = await chat.runPass(tools);
    expect(errors).toEqual([]);
    return delivered.length > 0 && delivered;
  });
}

it('keeps the cause of NothingHappened, which is final unless it is marked', () => {
  expect(new NothingHappened('down', { cause: 1, temporary: true })).toMatchObject({ cause: 1, temporary: true });
  expect(new NothingHappened('no such order').temporary).toBe(false);
});

describe('a temporary failure without later', () => {
  it.each<[string, Run, GovernOptions<Input>]>([
    ['NothingHappened', throwOutage, {}],
    ['NothingHappened, although nothingHappened returns true', throwOutage, { nothingHappened: () => true }],
    ['nothingHappened', () => Promise.reject(new Error('The bank is down')), isTemporary],
  ])('keeps the approval and its edits for a duplicate call, with %s', async (_, first, options) => {
    const spy = failingOnce(first);
    const refund = govern((input: Input) => spy(input), optionsOf(options));
    await chat.approve(await idOf(refund({ amount: 250 })), { edits: { amount: 200 } });

    expect(await errorOf(refund({ amount: 250 }))).toMatchObject({
      status: 'failed',
      isToolError: true,
      cause: { message: 'The bank is down' },
      message:
        'Not done: The bank is down. The failure is temporary, so make exactly the same call again shortly. If you stop trying, tell the user that it cannot be done right now.',
    });
    expect(await chat.runPass(refund)).toEqual({ delivered: [], errors: [] });
    expect(await refund({ amount: 250 })).toBe('paid');
    expect(spy.mock.calls).toEqual([[{ amount: 200 }], [{ amount: 200 }]]);
  });

  it('passes a returned error on, and keeps the approval', async () => {
    const spy = failingOnce(() => ({ error: 'down' }));
    const refund = govern(spy, optionsOf(isTemporary));
    await chat.approve(await idOf(refund({ amount: 250 })));

    expect(await refund({ amount: 250 })).toEqual({ error: 'down' });
    expect(await refund({ amount: 250 })).toBe('paid');
  });

  it('is final at the sixth attempt', async () => {
    const refund = govern<Input, unknown>(throwOutage, optionsOf());
    await chat.approve(await idOf(refund({ amount: 250 })));
    const promises: boolean[] = [];
    for (let attempt = 1; attempt <= 6; attempt += 1)
      promises.push((await errorOf(refund({ amount: 250 }))).message.includes('temporary'));

    expect(promises).toEqual([true, true, true, true, true, false]);
    await idOf(refund({ amount: 250 }));
  });

  it('of the look-up of facts tells the model to call again', async () => {
    const refund = govern(failingOnce(), optionsOf({ context: throwOutage }));

    expect(await errorOf(refund({ amount: 5 }))).toMatchObject({ status: 'failed', message: saying('is temporary') });
  });
});

describe('a temporary failure with later', () => {
  it('delays an allowed call, which runApproved then runs with its types', async () => {
    const [spy, input] = [failingOnce(), { amount: 5, day: new Date(0) }];
    const refund = govern((given: Input) => spy(given), optionsOf({ later: true }));
    const error = await errorOf(refund(input, { callId: 'call-1' }));

    expect(error).toMatchObject({
      status: 'waiting',
      isToolError: false,
      message: `Delayed. Nothing has been done yet, because of a temporary failure. It will be tried again automatically. Tell the user only that it is delayed, and promise nothing until you are told the result. Do not repeat the call. (action ${error.actionId})`,
    });
    const outcomes = await runToEnd(refund);
    expect(outcomes).toMatchObject([
      { status: 'done', callId: 'call-1', result: 'paid', firstActionId: error.actionId },
    ]);
    expect(outcomes[0]?.actionId).not.toBe(error.actionId);
    expect(spy.mock.calls).toEqual([[input], [input]]);
  });

  it('in runApproved is no error, and the call has one outcome', async () => {
    const spy = failingOnce();
    const refund = govern(spy, optionsOf({ later: true }));
    await chat.approve(await idOf(refund({ amount: 250 })));

    expect(await chat.runPass(refund)).toEqual({ delivered: [], errors: [] });
    expect(spy).toHaveBeenCalledOnce();
    expect(await runToEnd(refund)).toMatchObject([{ status: 'done' }]);
    expect(spy).toHaveBeenCalledTimes(2);
  });

  it('that is returned delays the call of an adapter', async () => {
    const options = optionsOf({ later: true, ...isTemporary });
    await idOf(runCall({ tool: 'refund', input: { amount: 5 } }, (): unknown => ({ error: 'down' }), options));

    expect(await runToEnd(govern((_input: Input): unknown => 'paid', options))).toMatchObject([{ status: 'done' }]);
  });

  it.each<[string, () => unknown]>([
    ['throws', throwOutage],
    ['ends with an error', () => ({ error: 'down' })],
  ])('delays a stream that %s, and reports that once', async (_, last) => {
    let reports = 0;
    const url = await chat.startProxy((path) => void (reports += Number(path.endsWith('/outcome'))));
    const refund = govern(
      async function* (_input: Input) {
        yield 'paying';
        yield last();
      },
      optionsOf({ url, later: true, ...isTemporary }),
    );
    const parts: unknown[] = [];
    const read = async (): Promise<void> => {
      for await (const part of refund({ amount: 5 })) parts.push(part);
    };

    await idOf(read());
    expect(parts[0]).toBe('paying');
    expect(reports).toBe(1);
  });

  it('is not retried behind the back of a reader that gets the error of a returned stream', async () => {
    const bodies: Input[] = [];
    const url = await chat.startProxy((_path, body) => void bodies.push(body));
    async function* read(): AsyncGenerator {
      yield throwOutage();
    }
    const stream = await govern(
      (_input: Input) => ({ [Symbol.asyncIterator]: read }),
      optionsOf({ url, later: true }),
    )({ amount: 5 });

    await expect(stream[Symbol.asyncIterator]().next()).rejects.toBeInstanceOf(NothingHappened);
    expect(bodies.at(-1)).toMatchObject({ outcome: 'failed', temporary: true });
    expect(bodies.at(-1)).not.toHaveProperty('later');
  });

  it('is final if the run was aborted with withdrawOnAbort', async () => {
    const run = new AbortController();
    const abortAndFail = (_input: Input): never => {
      run.abort();
      return throwOutage();
    };
    const refund = govern<Input, unknown>(abortAndFail, optionsOf({ later: true, withdrawOnAbort: true }));

    expect((await errorOf(refund({ amount: 5 }, { signal: run.signal }))).status).toBe('failed');
  });

  it('is still a delay if the first answer to its report is lost', async () => {
    let reports = 0;
    const url = await chat.startProxy((path) => (path.endsWith('/outcome') && ++reports === 1 ? 'lost' : undefined));
    const refund = govern(failingOnce(), optionsOf({ url, later: true }));
    await idOf(refund({ amount: 5 }));

    expect(await runToEnd(refund)).toMatchObject([{ status: 'done' }]);
  });

  it.each([
    ['throws', throwOutage],
    ['returns', () => ({ error: 'The bank is down' })],
  ])('may be retried if every answer to its report is lost, and the tool %s its error', async (_how, first) => {
    const url = await chat.startProxy((path) => (path.endsWith('/outcome') ? 'lost' : undefined));
    const run = failingOnce(first);
    const options = optionsOf({ ...isTemporary, later: true });
    const call = { tool: 'refund', input: { amount: 5 } };
    const error = await errorOf(runCall(call, (input) => run(input), { ...options, url, retrySeconds: 1 }));

    expect(error).toMatchObject({ status: 'unreachable', isToolError: false, message: saying('may still be tried') });
    // Temporal's retry of an activity finds out whether the call waits.
    expect(isFinal(error)).toBe(false);
    expect(await runToEnd(govern(run, options))).toMatchObject([{ status: 'done' }]);
  });
});

it('treats a temporary failure as final if its report is refused, and warns once', async () => {
  const refusal = { code: 413, error: { message: 'The request is too large.' } };
  const url = await chat.startProxy((_, body) => ('temporary' in body ? refusal : undefined));
  const toolOf = (later: boolean) => govern<Input, unknown>(throwOutage, optionsOf({ url, later }));
  const final = { status: 'failed', message: expect.not.stringContaining('temporary') };

  expect(await errorOf(toolOf(false)({ amount: 5 }))).toMatchObject(final);
  expect(await errorOf(toolOf(true)({ amount: 6 }))).toMatchObject(final);
  await chat.approve(await idOf(toolOf(true)({ amount: 250 })));
  expect(await runToEnd(toolOf(true))).toMatchObject([{ status: 'failed', error: 'The bank is down' }]);
  expect(chat.warnings).toEqual([expect.stringMatching(/treated as final.*too large/)]);
});
