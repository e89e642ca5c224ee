import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { injectCrashes } from './invariant-crashes.ts';
import { invoice } from './payment-run.ts';
import { CLEAR, GIVE_UP, KEEP, openRechecks, QUESTION } from './recheck-run.ts';

const MINUTE = 60_000;
const PAUSE = { scope: 'executors' } as const;
const EVENTS = { keep: KEEP, clear: CLEAR, ask: QUESTION, 'give up': GIVE_UP, malformed: { type: 'proposal' } };

/** One look at the reads, and what the agent does if that gives it a turn. */
const look = fc.record({
  hasChanged: fc.constantFrom(true, true, true, false),
  events: fc.oneof(
    fc.constant(['keep'] as const),
    fc.shuffledSubarray(['keep', 'clear', 'propose', 'ask', 'give up', 'malformed'] as const, { maxLength: 3 }),
  ),
  /** Shuffles and repeats the events. */
  arrivals: fc.array(fc.nat(99), { minLength: 6, maxLength: 6 }),
  end: fc.constantFrom('replies', 'replies', 'replies', 'is silent', 'fails'),
  delay: fc.constantFrom('none', 'none', 'slow', 'paused'),
});
const job = fc.record({
  looks: fc.array(look, { minLength: 1, maxLength: 4 }),
  crashes: fc.array(fc.constantFrom('', '', '', 'before', 'after'), { maxLength: 30, size: 'max' }),
});
type Job = typeof job extends fc.Arbitrary<infer Value> ? Value : never;
type Look = Job['looks'][number];

function aLook(events: Look['events'], more: Partial<Look> = {}): Look {
  return { hasChanged: true, events, arrivals: [30, 20, 10, 40, 50, 60], end: 'replies', delay: 'none', ...more };
}

const CRASHES: Job['crashes'] = ['after', 'before', '', 'after', '', 'before', 'after'];
/** Random jobs don't have to meet every case, so these do. */
const EXAMPLES = [
  [aLook([]), aLook(['keep', 'propose']), aLook(['ask', 'keep']), aLook(['keep'])],
  [aLook(['keep'], { delay: 'slow' }), aLook(['keep'], { delay: 'paused' }), aLook(['keep', 'clear'])],
  [aLook(['keep'], { delay: 'slow' }), aLook([], { hasChanged: false })],
  [aLook(['clear', 'keep'])],
  [aLook(['keep'], { end: 'fails' })],
  [aLook([], { end: 'is silent' }), aLook([], { end: 'is silent' })],
].map((looks): [Job] => [{ looks, crashes: CRASHES }]);

/** Returns a function that runs a job and checks the guarantee, and the cases that the jobs have met. */
async function openJobs(location: StoreLocation) {
  const { start, store, books, bank, executor, desk, proceed } = await openRechecks(location);
  const crashes = injectCrashes(store);
  const { retry } = crashes;
  const seen = new Set<string>();
  type Run = Awaited<ReturnType<typeof start>>;
  let [aheadMs, count] = [0, 0];
  const attempt = <T>(activity: () => Promise<T>) => withClockAhead(aheadMs, () => retry(activity));

  /** Runs what may run, and returns the next turn. `invariant.all.test.ts` has the crashes within a step. */
  async function advance(run: Run): Promise<TurnPacket | undefined> {
    const next = await attempt(() => run.openTurn('EXECUTE'));
    if (!('do' in next)) return undefined;
    if (next.do === 'start') return next.packet;
    crashes.plan([]);
    await attempt(() => desk.propose({ draftId: next.draftId } as DispatchRequest));
    await attempt(() => proceed(next));
    return advance(run);
  }

  async function sendEvents(run: Run, { events, arrivals }: Look) {
    const action = invoice(1 + ((count += 1) % 9), { memo: `new ${count}` });
    const numbers = [...events.keys()];
    const order = [...numbers, ...numbers.filter((index) => arrivals[index]! % 3 === 0)]
      .map((index, place) => ({ index, rank: arrivals[place]! }))
      .toSorted((one, other) => one.rank - other.rank);
    for (const { index } of order) {
      const [name, number] = [events[index]!, 1_000 + index];
      await attempt(() => (name === 'propose' ? run.add(action, {}, number) : run.send(EVENTS[name], number)));
    }
    const arrived = order.map(({ index }) => events[index]!);
    if (arrived.length > events.length) seen.add('repeated');
    if (events.length > 1 && arrived[0] === 'keep') seen.add('withdrawn after keep_plan');
    if (events.length > 1 && arrived.at(-1) === 'keep') seen.add('keep_plan after a withdrawal');
  }

  /** Returns the amounts of the next approved plan, if the agent gets one. */
  async function approveNext(run: Run): Promise<number[] | undefined> {
    const { asking, error } = await run.readAgent();
    if (asking === undefined || error) return undefined;
    let plan = await attempt(run.submit);
    if (asking.about !== 'plan') {
      seen.add('asked');
      await attempt(() => run.vote('lea', { reason: 'Go on' }));
      await advance(run);
      const action = invoice(9);
      await attempt(() => run.add(action, {}, 2_000));
      plan = await attempt(run.submit);
    } else seen.add(plan.isReturned ? 'returned' : 'replaced');
    expect(await run.readPlan()).toMatchObject({ status: 'pending', votes: [] });
    await attempt(() => run.vote('lea'));
    return plan.steps.map(({ action }) => Number(action.payload['amount']));
  }

  async function runJob({ looks, crashes: planned }: Job) {
    crashes.plan([]);
    bank.paid.length = 0;
    // Each job has a new budget.
    aheadMs += 2 * 24 * 60 * MINUTE;
    const run = await attempt(start);
    await run.read('acme');
    await attempt(() => run.list(1, 2));
    await attempt(() => run.vote('lea'));

    let approved: number[] | undefined = [1, 2];
    let slowTurns = 0;
    for (const each of [...looks, aLook([], { hasChanged: false })]) {
      crashes.plan(planned);
      if (each.hasChanged) books.pages.set('acme', `views: ${(count += 1)}`);
      const turn = await advance(run);
      if (approved === undefined || (each.hasChanged && slowTurns === 3)) {
        expect(turn).toBeUndefined();
        expect(bank.paid).toEqual([]);
        return;
      }
      if (!each.hasChanged) {
        expect(bank.paid).toEqual(approved);
        seen.add('equal');
        return;
      }
      expect(turn?.rechecksPlan).toBe(true);
      expect(bank.paid).toEqual([]);

      await sendEvents(run, each);
      // An executor's attempt may finish late.
      for (const order of executor.orders.splice(0)) await attempt(() => executor.repeat(order));
      if (each.delay === 'slow') aheadMs += 6 * MINUTE;
      for (const change of each.delay === 'paused' ? [store.pauses.pause, store.pauses.resume] : [])
        await change(PAUSE, { by: 'olga', reason: 'a drill', time: new Date().toISOString() });
      const end = each.end === 'fails' ? { error: 'down' } : { outcome: each.end === 'replies' ? 'Hm.' : null };
      await attempt(() => run.endTurn(end));
      expect(bank.paid).toEqual([]);

      if (each.events.join() === 'keep' && each.end !== 'fails') {
        seen.add(`kept, delay ${each.delay}`);
        if (each.delay === 'slow') slowTurns += 1;
        if (each.delay !== 'none') continue;
        await advance(run);
        expect(bank.paid).toEqual(approved);
        return;
      }
      approved = await approveNext(run);
      slowTurns = 0;
      if (approved === undefined) seen.add(`ended, and ${each.end}`);
    }
  }

  return { runJob, seen, crashes, store };
}

describeOnEachDatabase('with any changes, events and crashes', (fresh) => {
  it('a plan only runs if its reads are equal or it was kept, and never after a withdrawal', async () => {
    const { runJob, seen, crashes, store } = await openJobs((await fresh()).location);

    await fc.assert(fc.asyncProperty(job, runJob), { numRuns: 18, examples: EXAMPLES, endOnFailure: true });

    expect(crashes.count()).toBeGreaterThan(0);
    expect(await auditDatabase(store)).toMatchObject({ ok: true });
    expect([...seen]).toEqual(
      expect.arrayContaining([
        'equal',
        'kept, delay none',
        'kept, delay slow',
        'kept, delay paused',
        'returned',
        'replaced',
        'asked',
        'repeated',
        'withdrawn after keep_plan',
        'keep_plan after a withdrawal',
        'ended, and replies',
        'ended, and fails',
        'ended, and is silent',
      ]),
    );
  }, 300_000);
});
