import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { StoreLocation } from '../../../src/store/open.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { injectCrashes } from './invariant-crashes.ts';
import { openItemRuns } from './item-run.ts';

// A correction adds this to an amount.
const CORRECTION = 1_000;

const rarely = fc.nat(5).map((number) => number === 3);
const fault = fc.record({
  answer: fc.constantFrom('refusal', 'error', 'error', 'timeout', 'reported timeout'),
  pays: fc.boolean(),
});
const arbitraryJob = fc.record({
  steps: fc.array(
    fc.record({
      item: fc.constantFrom('A', 'A', 'B', 'B', 'C', 'D', 'E', '-'),
      fault: fc.option(fault, { freq: 2, nil: undefined }),
      isUnticked: rarely,
      isCorrected: fc.boolean(),
      /** Whether an operator answers its unknown outcome at once, or only when the plan waits. */
      isAnsweredEarly: fc.boolean(),
    }),
    { minLength: 4, maxLength: 8 },
  ),
  /** After how many steps a backup is made, and after how many more it's restored. */
  restore: fc.option(fc.record({ after: fc.nat(3), loses: fc.integer({ min: 1, max: 4 }) }), { nil: undefined }),
  /** For each write in turn: whether the process dies before it, or before it hears of its success. */
  crashes: fc.array(fc.constantFrom('', '', '', 'before', 'after'), { maxLength: 60, size: 'max' }),
});

type Job = typeof arbitraryJob extends fc.Arbitrary<infer Value> ? Value : never;
type Step = Job['steps'][number];

const aStep = (item: string, more: Partial<Step> = {}) =>
  ({ item, fault: undefined, isUnticked: false, isCorrected: false, isAnsweredEarly: false, ...more }) as Step;

/** Random jobs rarely have all of these. */
const FULL_JOB: Job = {
  steps: [
    aStep('A', { isCorrected: true }),
    aStep('B', { fault: { answer: 'error', pays: true }, isCorrected: true, isAnsweredEarly: true }),
    aStep('B'),
    aStep('A', { isCorrected: true }),
    aStep('C', { fault: { answer: 'error', pays: false } }),
    aStep('D', { isUnticked: true }),
    aStep('D'),
    aStep('E', { fault: { answer: 'timeout', pays: true } }),
    aStep('E'),
    aStep('-'),
  ],
  restore: { after: 0, loses: 3 },
  crashes: ['after', 'before', '', '', 'after', '', 'after', 'before'],
};

async function openJobs(location: StoreLocation) {
  const { list, faults, calls, backUp, store, desk, proceed } = await openItemRuns({ location });
  const crashes = injectCrashes(store);
  const seen = new Set<string>();
  let jobCount = 0;
  type Run = Awaited<ReturnType<typeof list>>;

  async function answerOpen(run: Run, mayAnswer: (number: number) => boolean) {
    let count = 0;
    for (const [number, id] of run.actionIds) {
      if (!mayAnswer(number) || (await store.requests.get(id))?.state.draft?.status !== 'needs_reconciliation')
        continue;
      const isPaid = calls.some((call) => call.number === number && call.isPaid);
      await crashes.retry(() => run.answer(number, isPaid ? 'happened' : 'did_not_happen'));
      count += 1;
    }
    return count;
  }

  /** A crash around the claim delays the next attempt, or the lookup. */
  async function awaitAttempt(draftId: string) {
    for (let minutes = 2; ['approved', 'executing'].includes((await desk.outcome(draftId)).status); minutes += 2)
      await withClockAhead(minutes * 60_000, () => crashes.retry(() => proceed({ draftId })));
  }

  /** Returns the steps whose error the database has lost, before anybody had answered it. */
  async function applyPlan({ steps, restore, crashes: planned }: Job, run: Run): Promise<number[]> {
    const forgotten: number[] = [];
    let restoreBackup: (() => Promise<void>) | undefined;
    crashes.plan(planned);
    for (let round = 0; ; round += 1) {
      if (round === restore?.after) restoreBackup = await backUp(run.runId);
      if (restoreBackup !== undefined && round === restore!.after + restore!.loses) {
        crashes.plan([]);
        await restoreBackup();
        for (const [number, id] of run.actionIds)
          if ((await store.requests.get(id))?.state.draft?.errorCause?.code === 'restored') forgotten.push(number);
        seen.add('restored');
        crashes.plan(planned);
      }
      const next = await run.step(crashes.retry);
      if (typeof next === 'object') return forgotten;
      if (typeof next === 'number') await awaitAttempt(run.actionIds.get(next)!);
      if (typeof next === 'number') await answerOpen(run, (number) => steps[number - 1]!.isAnsweredEarly);
      else
        expect(await answerOpen(run, () => true), `The plan waits with ${await run.readStatuses()}`).toBeGreaterThan(0);
    }
  }

  async function runJob(job: Job) {
    crashes.plan([]);
    calls.length = 0;
    faults.clear();
    const steps = job.steps.map((step, index) => {
      const isUnticked = job.steps.some(
        (other, at) =>
          other.isUnticked && (at === index || (at < index && step.item !== '-' && other.item === step.item)),
      );
      const pays = step.fault?.answer !== 'refusal' && step.fault?.pays !== false;
      const amount = 601 + index + (step.isCorrected && !isUnticked ? CORRECTION : 0);
      if (step.fault !== undefined) faults.set(index + 1, { ...step.fault, pays });
      return { ...step, number: index + 1, isUnticked, pays, amount };
    });
    const ticked = steps.filter(({ isUnticked }) => !isUnticked);
    if (ticked.length === 0) return;
    // A payment that repeats one of an earlier job would need its own request.
    const vendor = `vendor ${(jobCount += 1)}`;
    const vendors = Object.fromEntries(steps.map(({ number }) => [number, { vendor }]));
    const run = await list(steps.map(({ item }) => item).join(' '), {}, vendors);
    const skip = steps.filter(({ isUnticked }) => isUnticked).map(({ number }) => number);
    const corrected = ticked.filter(({ isCorrected }) => isCorrected);
    const corrections = Object.fromEntries(corrected.map(({ number, amount }) => [number, { amount }]));
    expect(await run.vote('lea', { edits: { skip, corrections } })).toMatchObject({ status: 'approved' });

    const forgotten = await applyPlan(job, run);

    // In order, at most once, and only with the values that Lea has approved.
    const reached = ticked.filter(({ number }) => calls.some((call) => call.number === number));
    expect(calls.map(({ number, amount }) => [number, amount])).toEqual(
      reached.map(({ number, amount }) => [number, amount]),
    );
    const isSetAside = (step: (typeof steps)[number]) =>
      step.fault?.answer === 'error' && step.item !== '-' && !forgotten.includes(step.number);
    const missed = ticked.filter((step) => !reached.includes(step) || !step.pays || isSetAside(step));
    for (const { number, item } of reached) {
      const before = missed.filter((other) => other.number < number);
      expect(before.filter((other) => item === '-' || other.item === '-' || other.item === item)).toEqual([]);
      if (before.length > 0) seen.add('continued');
    }
    // All steps are of one kind, so only a stop or a step without an item holds back an item that had no error.
    if (missed.every(({ item }) => item !== '-') && (await run.readProgress()).stop === undefined) {
      const erred = missed.filter(({ number }) => run.actionIds.has(number));
      expect(new Set(missed.map(({ item }) => item))).toEqual(new Set(erred.map(({ item }) => item)));
    }

    const paid = reached.filter(({ pays }) => pays);
    const statuses = (await run.readStatuses()).split(' ');
    expect(steps.filter((_, index) => statuses[index] === 'done')).toEqual(paid);
    crashes.plan([]);
    expect((await run.finish()) === undefined).toBe(paid.length === ticked.length);
    if (paid.some(isSetAside)) seen.add('confirmed');
    if (paid.some(({ isCorrected }) => isCorrected)) seen.add('corrected');
  }

  return { runJob, seen, crashes };
}

describeOnEachDatabase('with any items, errors, corrections, crashes and restores', (fresh) => {
  it('no step runs twice, after a missed step of its own item, or with a value that nobody approved', async () => {
    const { runJob, seen, crashes } = await openJobs((await fresh()).location);

    await fc.assert(fc.asyncProperty(arbitraryJob, runJob), { numRuns: 10, examples: [[FULL_JOB]] });

    expect([...seen].sort()).toEqual(['confirmed', 'continued', 'corrected', 'restored']);
    expect(crashes.count()).toBeGreaterThan(0);
  }, 300_000);
});
