import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { takeBack } from '../../../src/activities/order/take-back.ts';
import { actionResultText } from '../../../src/cli/dispatch/action-text.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { hardening } from '../../support/hardening.ts';
import { createChatApi } from './chat-api.ts';

const RULES = `
version: 2
approvers: [ana]
deny: [{ tool: '*', when: has(context.isBanned) }]
allow: [{ tool: seat }]
ask: [{ tool: refund, editable: [amount] }, { tool: cancel }, { tool: book }]
`;
const HOUR_MS = 3_600_000;
const LATER = { later: true };

let world: CallWorld;
let config: Awaited<ReturnType<typeof hardening>>;
let session: string;
const chat = createChatApi(() => ({ world, session }));
const { send, decide, listDue, leaseById, lease, deliver, moveRetry } = chat;

async function approve(tool: string, more = {}) {
  const { id } = await send(tool, { amount: 900 }, { ...LATER, ...more });
  await decide(id);
  return id;
}

/** Lets a poller make an attempt that fails temporarily. The next one is an hour away. */
async function failAttempt(due?: Awaited<ReturnType<typeof lease>>) {
  const leased = due ?? (await lease());
  const claim = await leased.run();
  expect(claim.status).toBe('run');
  const { retryAt } = await claim.failTemporarily();
  if (retryAt !== undefined) await moveRetry(claim.id, HOUR_MS);
  await leased.release();
  return { id: claim.id, retryAt };
}

async function countFailures() {
  const limits = world.mandate.config.hardening;
  const query = { limits, perAgent: undefined, tools: ['tool:refund'], now: new Date().toISOString() };
  const layers = await world.mandate.store.limits.listActiveLimits(query);
  return layers.find(({ layer }) => layer === 'breaker')!.consecutiveFailures!;
}

describeOnSharedDatabases('approved calls', (useDatabase) => {
  beforeAll(async () => {
    config = await hardening({ breaker: { threshold: 100 } });
    world = await CallWorld.start({ rules: RULES, env: { ...(await useDatabase()), ...config.env } });
  });
  beforeEach(() => {
    session = randomUUID();
  });
  afterAll(async () => {
    await world.stop();
    await config.remove();
  });

  describe('after a temporary failure', () => {
    it('keep their approval and edits, and have one outcome', async () => {
      const { id } = await send('refund', { amount: 900 }, { ...LATER, context: undefined });
      await decide(id, { edits: { amount: 90 } });
      const first = await lease();
      await (await first.run({ context: undefined })).failTemporarily();
      await moveRetry(id, HOUR_MS);
      expect(await first.renew()).toEqual({ status: 'not_due' });
      expect(await listDue()).toEqual([]);
      expect(await send('refund', { amount: 900 }, LATER)).toMatchObject({ status: 'waiting', waitsFor: 'limit', id });

      await moveRetry(id, 0);
      const second = await lease();
      const claim = await second.run({ context: undefined });
      expect(claim).toMatchObject({ status: 'run', edits: { amount: 90 } });
      await claim.report('happened');
      await second.release();
      expect(await deliver()).toMatchObject({ status: 'done', actionId: claim.id });

      const [failed, done] = [await world.client.draft(id), await world.client.draft(claim.id)];
      expect(failed).toMatchObject({ attempt: 1, error: 'bank down', continuedAs: claim.id });
      expect(actionResultText(failed, { status: 'approved' })).toContain('failed temporarily (attempt 1 of 6)');
      expect(done).toMatchObject({ status: 'completed', attempt: 2 });
    });

    it('fail for good at the sixth attempt, which the circuit breaker counts as one failure', async () => {
      await approve('refund');
      const before = await countFailures();
      for (let attempt = 1; attempt < 6; attempt += 1) {
        const { id, retryAt } = await failAttempt();
        const run = `session/support/${session}`;
        const settled = await world.mandate.store.ledger.listEntries({ run, type: 'effect.settled' });
        expect(settled.at(-1)?.body).toMatchObject({ attempt, retryAt });
        await moveRetry(id, 0);
      }

      expect((await failAttempt()).retryAt).toBeUndefined();
      expect(await deliver()).toMatchObject({ status: 'failed', error: 'bank down' });
      expect(await countFailures()).toBe(before + 1);
      const again = await send('refund', { amount: 900, reason: 'reworded' }, LATER);
      expect(again.message).toMatch(/^Pending review/);
      expect(await send('refund', { amount: 900 }, LATER)).toMatchObject({ status: 'waiting', waitsFor: 'person' });
    });

    it('run at the next duplicate call, if they lack the later option', async () => {
      const id = await approve('refund', { later: false });
      const claim = await send('refund', { amount: 900 });
      const answer = await claim.failTemporarily();
      expect(await claim.failTemporarily()).toEqual(answer);
      await moveRetry(id, HOUR_MS);

      expect(await send('refund', { amount: 900 })).toMatchObject({ status: 'run' });
      expect(await listDue()).toEqual([]);
    });

    it('become due, if a rule has allowed them at once', async () => {
      const claim = await send('seat', { row: 1 }, { ...LATER, callId: 'c1' });
      await claim.failTemporarily();
      await moveRetry(claim.id, 0);

      const due = await lease();
      expect(due).toMatchObject({ status: 'approved', callId: 'c1', input: { row: 1 } });
      expect(await due.run()).toMatchObject({ status: 'run' });
    });

    it('are judged again', async () => {
      await approve('refund');
      await moveRetry((await failAttempt()).id, 0);
      const due = await lease();

      expect(await due.run({ context: { isBanned: true } })).toMatchObject({ status: 'denied' });
      expect((await due.renew()).outcome).toMatchObject({ status: 'denied' });
    });

    it('end if the approval is taken back', async () => {
      const id = await approve('refund');
      await moveRetry((await failAttempt()).id, 0);
      await failAttempt();
      const order = { requestId: id, by: 'ana', orderId: randomUUID() } as Parameters<typeof takeBack>[0];

      expect(await takeBack(order, world.mandate.store)).toMatchObject({ outcome: 'accepted' });
      expect(await deliver()).toMatchObject({ status: 'rejected' });
    });

    it('stay separate from a second repeatable call with the same arguments', async () => {
      const repeatable = { repeatable: true };
      const id = await approve('refund', { ...repeatable, callId: 'c1' });
      const due = await lease();
      await (await due.run(repeatable)).failTemporarily();
      await moveRetry(id, HOUR_MS);
      const second = await send('refund', { amount: 900 }, { ...LATER, ...repeatable, callId: 'c2' });
      expect(second).toMatchObject({ status: 'waiting', waitsFor: 'person' });

      await moveRetry(id, 0);
      const retry = await due.run(repeatable);
      expect(retry.status).toBe('run');
      await retry.report('happened');
      expect(await due.run(repeatable)).toMatchObject({ status: 'done', id: retry.id });
      expect((await world.client.draft(second.id)).status).toBe('pending');
    });

    it.each(['unknown', 'failed'] as const)('are not retried after the outcome %s', async (outcome) => {
      await approve('refund');
      const due = await lease();
      const marks = outcome === 'unknown' ? { temporary: true } : {};

      expect((await (await due.run()).report(outcome, marks)).retryAt).toBeUndefined();
      expect((await due.renew()).outcome).toMatchObject({ status: outcome });
    });
  });

  describe('of one session', () => {
    /** Returns the due IDs of a cancellation and of the booking after it. */
    async function approveBoth() {
      const cancel = await send('cancel', {}, LATER);
      const book = await send('book', {}, LATER);
      await decide(book.id);
      await decide(cancel.id);
      const due = await listDue();
      expect(due.map(({ tool }) => tool)).toEqual(['cancel', 'book']);
      return due.map(({ dueId }) => dueId) as [string, string];
    }
    const tryLease = async (dueId: string) => (await leaseById(dueId)).status;

    it('start in order and one at a time, also if pollers come at the same time', async () => {
      const [cancelId, bookId] = await approveBoth();
      const [book, cancel] = await Promise.all([leaseById(bookId), leaseById(cancelId)]);
      expect(book.status).toBe('not_due');
      expect(cancel.status).toBe('approved');

      const claim = await cancel.run();
      await cancel.release();
      expect(await tryLease(bookId)).toBe('not_due');
      await claim.report('happened');
      expect(await tryLease(bookId)).toBe('approved');
    });

    it('wait for an earlier call that awaits its retry', async () => {
      const [cancelId, bookId] = await approveBoth();
      await failAttempt(await leaseById(cancelId));

      expect(await tryLease(bookId)).toBe('not_due');
    });

    it('wait for an earlier call that a poller has briefly failed to make', async () => {
      const [cancelId, bookId] = await approveBoth();
      const cancel = await leaseById(cancelId);
      await cancel.release({ error: 'The workshop has no tool for this.', isToolMissing: false });

      expect(await tryLease(bookId)).toBe('not_due');
    });

    it('pass a call whose tool a poller reports as missing', async () => {
      const [cancelId, bookId] = await approveBoth();
      await (
        await leaseById(cancelId)
      ).release({ error: 'tools has no governed tool named cancel', isToolMissing: true });

      expect(await tryLease(bookId)).toBe('approved');
    });

    it('pass an undecided call, which then waits for its turn', async () => {
      const cancel = await send('cancel', {}, LATER);
      await approve('book');
      expect((await lease()).status).toBe('approved');

      await decide(cancel.id);
      expect((await lease()).status).toBe('not_due');
    });
  });
});
