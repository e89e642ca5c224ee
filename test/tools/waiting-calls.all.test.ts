import { describe, expect, it, vi } from 'vitest';
import { govern, listWaiting, NothingHappened, withdraw, type GovernOptions } from '../../packages/tools/index.ts';
import { idOf, useChat } from './chat.ts';
import { errorOf, startServer, type Input } from './support.ts';

const chat = useChat(`
approvers: [ana]
allow: [{ tool: refund, when: input.amount < 100 }]
ask: [{ tool: refund, editable: [amount] }]
`);

const inChat = (session = 'chat') => ({ ...chat.access, session });

function aRefund(more: GovernOptions<Input> = {}, run: () => unknown = () => 'paid') {
  const spy = vi.fn<(input: Input) => unknown>(run);
  return { spy, refund: govern(spy, { ...inChat(), name: 'refund', later: true, ...more }) };
}

it("lists a session's own waiting calls, oldest first", async () => {
  const { refund } = aRefund();
  const first = await idOf(refund({ amount: 900 }, { callId: 'call-1' }));
  const second = await idOf(refund({ amount: 250 }, { callId: 'call-2' }));
  await idOf(refund({ amount: 300 }, { session: 'other' }));
  await refund({ amount: 5 });
  await chat.approve(second, { edits: { amount: 200 } });
  const common = { tool: 'refund', since: expect.any(String) };

  expect(await listWaiting(inChat())).toEqual([
    { ...common, actionId: first, callId: 'call-1', input: { amount: 900 }, status: 'pending' },
    { ...common, actionId: second, callId: 'call-2', input: { amount: 250 }, status: 'approved' },
  ]);
});

describe('withdraw', () => {
  it('stops one approved call, whose outcome says so, and leaves the others', async () => {
    const { refund, spy } = aRefund();
    const actionId = await idOf(refund({ amount: 900 }, { callId: 'call-1' }));
    const kept = await idOf(refund({ amount: 190 }));
    await chat.approve(actionId);

    expect(await withdraw({ ...inChat(), actionId, reason: 'The customer meant 190.' })).toEqual({
      withdrawn: [{ actionId, tool: 'refund', callId: 'call-1', input: { amount: 900 } }],
      tooLate: [],
      continuing: [],
      message: expect.any(String),
    });
    expect((await chat.runPass(refund)).delivered).toMatchObject([{ actionId, status: 'failed', isWithdrawn: true }]);
    expect(await listWaiting(inChat())).toMatchObject([{ actionId: kept }]);
    expect(spy).not.toHaveBeenCalled();
  });

  it('stops all calls of a session without an actionId, including one that awaits a retry', async () => {
    const { refund, spy } = aRefund({}, () => Promise.reject(new NothingHappened('down', { temporary: true })));
    await idOf(refund({ amount: 5 }));
    await idOf(refund({ amount: 900 }));

    expect((await withdraw({ ...inChat(), reason: '' })).withdrawn).toHaveLength(2);
    expect(await listWaiting(inChat())).toEqual([]);
    expect((await chat.runPass(refund)).delivered).toMatchObject([{ isWithdrawn: true }, { isWithdrawn: true }]);
    expect(spy).toHaveBeenCalledOnce();
  });

  it('is too late for a call that has run', async () => {
    const { refund } = aRefund();
    const actionId = await idOf(refund({ amount: 900 }));
    await chat.approve(actionId);
    await chat.runPass(refund);

    expect(await withdraw({ ...inChat(), actionId })).toMatchObject({ withdrawn: [], tooLate: [{ actionId }] });
  });

  it("lists the waiting calls of the session, and no other's, if the model has guessed an ID", async () => {
    const actionId = await idOf(aRefund().refund({ amount: 900 }));
    const guess = async (session?: string) =>
      (await errorOf(withdraw({ ...inChat(session), actionId: 'A-1' }))).message;

    expect(await guess()).toContain(`the call refund {"amount":900} (ID ${actionId})`);
    expect(await guess('other')).toContain('no call is waiting');
  });

  it('refuses the call of another session', async () => {
    const actionId = await idOf(aRefund().refund({ amount: 900 }));

    expect((await errorOf(withdraw({ ...inChat('other'), actionId }))).status).toBe('invalid');
    expect(await listWaiting(inChat())).toHaveLength(1);
  });

  it.each([
    [{ session: undefined }, 'session is undefined'],
    [{ session: ' ' }, 'session is empty'],
    [{ session: () => 'chat' }, 'session is of type Function'],
    [{ actionId: undefined }, 'actionId is undefined'],
    [{ actionId: null }, 'actionId is null'],
    [{ actionId: '' }, 'actionId is empty. Pass the id of a waiting call.'],
    [{ actionId: 0 }, 'actionId is 0'],
    [{ actionId: ['one'] }, 'actionId is of type Array'],
    [{ id: 'one' }, 'the option id is unknown'],
    [{ reason: 5 }, 'reason is 5'],
  ])('sends nothing with %o', async (options, message) => {
    const listener = vi.fn<() => void>();
    const url = await startServer(listener);

    await expect(withdraw({ ...inChat(), url, ...(options as object) })).rejects.toThrow(message);
    expect(listener).not.toHaveBeenCalled();
  });

  it('says that the call may still run if Mandate is unreachable', async () => {
    const url = await startServer(({ socket }) => void socket.destroy());
    const error = await errorOf(withdraw({ ...inChat(), url, retrySeconds: 0 }));

    expect(error.message).toMatch(/^Not cancelled: .* may still run/);
  });
});

describe.each([
  ['listWaiting', listWaiting],
  ['withdraw', withdraw],
])('%s', (name, send) => {
  it('takes an object', async () => {
    await expect(send('chat' as never)).rejects.toThrow(`${name}({ session })`);
  });

  it('throws, and prints the cause, if Mandate is unreachable', async () => {
    const url = await startServer(({ socket }) => void socket.destroy());

    expect((await errorOf(send({ ...inChat(), url, retrySeconds: 0 }))).status).toBe('unreachable');
    expect(chat.warnings).toEqual([expect.stringContaining(url)]);
  });
});
