import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { issueAgentKey } from '../../support/agent-key.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { createChatApi } from './chat-api.ts';

const RULES = 'version: 2\napprovers: [ana]\nallow: [{ tool: seat }]\nask: [{ tool: refund, editable: [amount] }]';
const HOUR_MS = 3_600_000;

let world: CallWorld;
let session: string;
const chat = createChatApi(() => ({ world, session }));
const { send, decide, listDue, lease, deliver, moveRetry, listWaiting, withdraw } = chat;

const refund = (amount: number, more = {}) => send('refund', { amount }, { later: true, ...more });
const readStatus = async (id: string) => (await world.client.draft(id)).status;

async function listWithdrawals() {
  const run = `session/support/${session}`;
  return (await world.mandate.store.ledger.listEntries({ run, type: 'call.withdrawn' })).map(({ body }) => body);
}

/** Returns a refund that a poller is running. */
async function startRefund() {
  await decide((await refund(900)).id);
  const due = await lease();
  return { due, claim: await due.run() };
}

describeOnSharedDatabases('the waiting calls of a session', (useDatabase) => {
  beforeAll(async () => {
    world = await CallWorld.start({ rules: RULES, env: await useDatabase() });
  });
  beforeEach(() => {
    session = randomUUID();
  });
  afterEach(() => {
    vi.restoreAllMocks();
  });
  afterAll(() => world.stop());

  it('are listed in order with their state, and withdrawn together', async () => {
    const pending = await refund(1, { callId: 'c1' });
    const approved = await refund(2, { later: false });
    await decide(approved.id, { edits: { amount: 1.5 } });
    const retrying = await send('seat', { row: 1 }, { later: true });
    await retrying.failTemporarily();
    await moveRetry(retrying.id, HOUR_MS);
    const running = await send('seat', { row: 2 });
    await (await send('seat', { row: 3 })).report('happened');

    expect(await listWaiting()).toMatchObject([
      { actionId: pending.id, status: 'pending', tool: 'refund', callId: 'c1', input: { amount: 1 } },
      { actionId: approved.id, status: 'approved', input: { amount: 2 } },
      { actionId: retrying.id, status: 'retrying', retryAt: expect.any(String) },
      { actionId: running.id, status: 'running' },
    ]);
    expect(await withdraw()).toMatchObject({
      withdrawn: [{ actionId: pending.id }, { actionId: approved.id }, { actionId: retrying.id }],
      tooLate: [{ actionId: running.id }],
      continuing: [],
    });
    expect(await listWaiting()).toMatchObject([{ actionId: running.id }]);
    expect(await readStatus(approved.id)).toBe('cancelled');
  });

  it('can be withdrawn singly, with one outcome and one entry in the ledger', async () => {
    const [wrong, right] = [await refund(900), await refund(90)];
    await decide(wrong.id);
    const answer = await withdraw({ actionId: wrong.id, reason: 'typo' });

    expect(answer).toMatchObject({ withdrawn: [{ actionId: wrong.id, input: { amount: 900 } }], tooLate: [] });
    expect(answer.message).toContain('Still open: the call refund {"amount":90}');
    expect(await withdraw({ actionId: wrong.id })).toEqual(answer);
    expect(await listWaiting()).toMatchObject([{ actionId: right.id }]);
    expect(await deliver()).toMatchObject({ status: 'failed', isWithdrawn: true, actionId: wrong.id });
    expect(await listWithdrawals()).toMatchObject([
      { requestId: wrong.id, by: 'support', session: `support/${session}`, reason: 'typo', result: 'withdrawn' },
    ]);
  });

  it('no longer count as the original of a possible duplicate', async () => {
    const first = await send('refund', { amount: 900, reason: 'wet' }, { later: true });
    const second = await send('refund', { amount: 900, reason: 'damaged' }, { later: true });
    await withdraw({ actionId: first.id });

    expect((await world.client.request(second.id)).context['concern']).toMatch(/^This repeats .* withdrawn/);
  });

  it('are out of reach for other sessions and other agents', async () => {
    const { id } = await refund(900);
    const otherKey = await issueAgentKey(world.mandate.store, `other-${randomUUID()}`);

    expect(await listWaiting('other')).toEqual([]);
    expect(await listWaiting(session, otherKey)).toEqual([]);
    expect(await withdraw({ session: 'other', actionId: id })).toMatchObject({ status: 'refused' });
    expect(await withdraw({ actionId: id }, otherKey)).toMatchObject({ status: 'refused' });
    expect(await withdraw({}, otherKey)).toMatchObject({ withdrawn: [] });
    expect(await readStatus(id)).toBe('pending');
  });

  it('are reported as too late once they have run', async () => {
    const { claim } = await startRefund();
    await claim.report('happened');

    expect(await withdraw()).toMatchObject({ withdrawn: [], tooLate: [{ actionId: claim.id }] });
  });

  it.each([
    ['a temporary failure', { temporary: true }],
    ['a claim that is given back', { unstarted: true }],
  ])('get no further attempt after a late withdrawal and %s', async (_name, marks) => {
    const { due, claim } = await startRefund();
    expect(await withdraw()).toMatchObject({ tooLate: [{ actionId: claim.id }] });

    expect((await claim.report('failed', marks)).retryAt).toBeUndefined();
    expect((await due.renew()).outcome).toMatchObject({ status: 'failed', isWithdrawn: true });
    expect(await due.run()).toMatchObject({ status: 'failed' });
    expect(await refund(900)).toMatchObject({ status: 'waiting', waitsFor: 'person' });
    expect(await listWithdrawals()).toMatchObject([{ result: 'too_late' }]);
  });

  it('can be withdrawn by their first ID after two attempts', async () => {
    const { due, claim } = await startRefund();
    await claim.failTemporarily();
    await moveRetry(claim.id, 0);
    const second = await due.run();
    await second.failTemporarily();

    expect(await withdraw({ actionId: claim.id })).toMatchObject({ withdrawn: [{ actionId: second.id }] });
    await moveRetry(second.id, 0);
    expect(await due.run()).toMatchObject({ status: 'failed' });
  });

  it('lose an approval that was kept for a duplicate call', async () => {
    const { id } = await refund(900, { later: false });
    await decide(id);
    await (await refund(900, { later: false })).failTemporarily();
    expect(await listWaiting()).toMatchObject([{ actionId: id, status: 'retrying' }]);

    expect(await withdraw()).toMatchObject({ withdrawn: [{ actionId: id }] });
    expect(await refund(900, { later: false })).toMatchObject({ status: 'waiting', waitsFor: 'person' });
  });

  describe.each(['seat', 'refund'])('of the tool %s, which a poller retries at the same time', (tool) => {
    async function prepareRetry() {
      const isAllowed = tool === 'seat';
      const first = isAllowed ? await send(tool, {}, { later: true }) : (await startRefund()).claim;
      await first.failTemporarily();
      await moveRetry(first.id, 0);
      const [due] = await world.mandate.store.laterCalls.listOfSession('support', session);
      return () => send(tool, due!.content!.input, { later: true, dueId: due!.id });
    }

    it('do not run if the withdrawal comes after the poller has read the call', async () => {
      const retry = await prepareRetry();
      const { toolCalls } = world.mandate.store;
      const { findCurrent } = toolCalls;
      let answer;
      vi.spyOn(toolCalls, 'findCurrent').mockImplementationOnce(async (action) => {
        const current = await findCurrent(action);
        answer = await withdraw();
        return current;
      });

      expect(await retry()).toMatchObject({ status: 'failed' });
      expect(answer).toMatchObject({ withdrawn: [{ tool }], tooLate: [] });
    });

    it('are too late if the poller comes after the withdrawal has read the call', async () => {
      const retry = await prepareRetry();
      let claim;
      vi.spyOn(world.mandate.store.laterCalls, 'listOfAction').mockImplementationOnce(async () => {
        claim = await retry();
        return [];
      });

      expect(await withdraw()).toMatchObject({ withdrawn: [], tooLate: [{ tool }] });
      expect(claim).toMatchObject({ status: 'run' });
    });
  });

  describe('with a shared key', () => {
    it.each([
      [true, true],
      [true, false],
      [false, true],
    ])('stay open until the last session withdraws (later: %s, %s)', async (isFirstLater, isSecondLater) => {
      const [key, other] = [randomUUID(), randomUUID()];
      const { id } = await refund(900, { key, later: isFirstLater });
      expect(await refund(900, { key, later: isSecondLater, session: other })).toMatchObject({ id });

      expect(await withdraw()).toMatchObject({ withdrawn: [], continuing: [{ actionId: id }] });
      expect(await listWaiting()).toEqual([]);
      expect(await readStatus(id)).toBe('pending');
      const outcomes = (await listDue()).length === 0 ? [] : [await deliver()];
      expect(outcomes).toMatchObject(isFirstLater ? [{ status: 'failed', isWithdrawn: true }] : []);

      expect(await withdraw({ session: other, actionId: id })).toMatchObject({ withdrawn: [{ actionId: id }] });
      expect(await readStatus(id)).toBe('cancelled');
    });

    it('end if both sessions withdraw at the same time', async () => {
      const [key, other] = [randomUUID(), randomUUID()];
      const { id } = await refund(900, { key });
      await refund(900, { key, session: other });
      const answers = await Promise.all([withdraw(), withdraw({ session: other })]);

      expect(answers.flatMap(({ withdrawn }) => withdrawn)).toHaveLength(1);
      expect(await readStatus(id)).toBe('cancelled');
    });

    it("hide the first session's arguments from one that has taken the action over", async () => {
      const key = randomUUID();
      const { id } = await refund(900, { key, session: randomUUID(), later: false, context: undefined });
      await decide(id, { edits: { amount: 90 } });
      expect(await refund(90, { key, later: false, context: undefined })).toMatchObject({ status: 'run', id });

      const { continuing } = await withdraw({ actionId: id });

      expect(continuing).toEqual([{ actionId: id, tool: 'refund', callId: '' }]);
    });

    it('show each session only its own arguments, and still run for the one that stays', async () => {
      const [key, other] = [randomUUID(), randomUUID()];
      const { id } = await refund(900, { key, session: other, context: undefined });
      await decide(id, { edits: { amount: 90 } });
      const { pauses } = world.mandate.store;
      const order = { by: 'ana', reason: 'audit', time: new Date().toISOString() };
      await pauses.pause({ scope: 'agent', agent: 'support' }, order);
      const joined = await refund(90, { key, context: undefined });
      await pauses.resume({ scope: 'agent', agent: 'support' }, order);

      expect(joined).toMatchObject({ status: 'waiting', id });
      expect(await listWaiting()).toMatchObject([{ actionId: id, input: { amount: 90 } }]);
      expect(await withdraw({ session: other })).toMatchObject({ continuing: [{ input: { amount: 900 } }] });
      expect(await refund(90, { key, context: undefined })).toMatchObject({ status: 'run', id });
      expect(await listDue()).toEqual([]);
    });
  });
});
