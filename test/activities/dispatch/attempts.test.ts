import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { ExecutionResult } from '../../../src/kinds/define-kind.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { hardening } from '../../support/hardening.ts';
import { aPayment, BUSY, configurePayKind, PAID } from '../../support/scripted-kind.ts';
import { until } from '../../support/until.ts';

let desk: Desk;
beforeEach(async () => {
  desk = await openDesk();
});
afterEach(() => desk.close());

async function listLoggedOutcomes(subject: string): Promise<string[]> {
  const logged = await desk.store.calls.listLatestChronologically({ subject, limit: 10 });
  return logged.filter(({ name }) => name === 'execute pay').map(({ outcome }) => outcome);
}

describe('a temporary failure', () => {
  it('is retried under the same claim, after growing delays', async () => {
    const starts = configurePayKind((number) => (number < 3 ? BUSY : PAID), { initialSeconds: 0.05, factor: 3 });
    const request = aPayment();

    expect(await desk.follow(request)).toMatchObject({ status: 'completed', receipt: PAID.happened });

    const [first = 0, second = 0, third = 0] = starts;
    expect(second - first).toBeGreaterThanOrEqual(50);
    expect(third - second).toBeGreaterThanOrEqual(150);
    expect(await desk.recorded(request.run)).toEqual(['draft.created', 'effect.claimed', 'effect.settled']);
    expect(await listLoggedOutcomes(request.draftId)).toEqual(['failed', 'failed', 'ok']);
  });

  it.each([
    [{}, 3],
    [{ attempts: 5 }, 5],
  ])('ends the action with the last failure once the attempts of %j are used up', async (retry, count) => {
    const starts = configurePayKind((number) => ({ ...BUSY, failed: `Busy ${number}.` }), {
      ...retry,
      initialSeconds: 0,
    });

    expect(await desk.follow(aPayment())).toMatchObject({
      status: 'completed_with_error',
      error: `Gave up after ${count} attempts. Last failure: Busy ${count}.`,
    });
    expect(starts).toHaveLength(count);
  });

  it('counts once for the circuit breaker', async () => {
    const configured = await hardening({ breaker: { threshold: 2 } });
    onTestFinished(() => configured.remove());
    await desk.close();
    desk = await openDesk(configured.env);
    const starts = configurePayKind(() => BUSY);

    await desk.follow(aPayment());
    await desk.follow(aPayment());

    expect(starts).toHaveLength(6);
    expect(await desk.follow(aPayment())).toMatchObject({ deferred: { result: 'circuit_open' } });
  });

  it.each([
    ['timeout', { timeoutSeconds: 20 }, /would not fit into the action's timeout/],
    ['expiry', { ttlSeconds: 20 }, /would expire before the next one/],
  ])('ends the action at once if the delay would outlast the %s', async (_name, limit, reason) => {
    const starts = configurePayKind(() => BUSY, { initialSeconds: 30 });

    const outcome = await desk.follow(aPayment(limit));

    expect(outcome).toMatchObject({ status: 'completed_with_error', error: expect.stringMatching(reason) });
    expect(starts).toHaveLength(1);
  });

  it('keeps both the reason and the start of a long failure in the error', async () => {
    configurePayKind(() => ({ ...BUSY, failed: `${'busy '.repeat(56)}until noon.` }));

    expect((await desk.follow(aPayment())).error).toMatch(/^Gave up after 3 attempts.*until noon\.$/);
  });
});

describe("an action isn't retried after", () => {
  const throwing = (): never => {
    throw new Error('The connection was lost.');
  };

  it.each<[string, () => unknown, string, string]>([
    ["a failure that isn't marked as temporary", () => ({ failed: 'No.' }), 'completed_with_error', 'failed'],
    [
      "a failure whose `temporary` isn't true",
      () => ({ failed: 'No.', temporary: 'false' }),
      'completed_with_error',
      'failed',
    ],
    ['an error', throwing, 'needs_reconciliation', 'unknown'],
    ['a result with `temporary` but no failure', () => ({ temporary: true }), 'needs_reconciliation', 'unknown'],
    ['a receipt next to a temporary failure', () => ({ ...BUSY, ...PAID }), 'completed', 'ok'],
  ])('%s', async (_name, second, status, logged) => {
    const starts = configurePayKind((number) => (number === 1 ? BUSY : (second() as ExecutionResult)));
    const request = aPayment();

    expect(await desk.follow(request)).toMatchObject({ status });
    expect(starts).toHaveLength(2);
    expect(await listLoggedOutcomes(request.draftId)).toEqual(['failed', logged]);
  });
});

describe('a delay that the provider asks for', () => {
  const findHoldEndMs = (): Promise<number | undefined> => desk.store.limits.findProviderPauseEndMs({ tool: 'pay' });

  it('delays the next attempt', async () => {
    const starts = configurePayKind((number) => (number === 1 ? { ...BUSY, holdSeconds: 0.2 } : PAID));

    expect(await desk.follow(aPayment())).toMatchObject({ status: 'completed' });
    expect((starts[1] ?? 0) - (starts[0] ?? 0)).toBeGreaterThanOrEqual(200);
  });

  it('delays other actions, both while its own action waits and after it has ended', async () => {
    const starts = configurePayKind(() => ({ ...BUSY, holdSeconds: 300 }));
    const request = aPayment({ timeoutSeconds: 600 });
    const shutdown = new AbortController();
    await desk.propose(request);
    const waiting = desk.carryOut(request.draftId, { shuttingDown: shutdown.signal });
    await until('the hold', findHoldEndMs);

    const during = await desk.follow(aPayment());
    shutdown.abort();
    await waiting;
    const after = await desk.follow(aPayment());

    expect([during, after].map(({ deferred }) => deferred?.result)).toEqual(['debounced', 'debounced']);
    expect(starts).toHaveLength(1);
  });

  it('also applies if it comes from the last attempt', async () => {
    configurePayKind((number) => (number === 3 ? { ...BUSY, holdSeconds: 300 } : BUSY));

    await desk.follow(aPayment());

    expect(await desk.follow(aPayment())).toMatchObject({ deferred: { result: 'debounced' } });
  });

  it('delays the retry of another action', async () => {
    let untilMs = 0;
    const starts = configurePayKind(async (number) => {
      if (number > 1) return PAID;
      untilMs = Date.now() + 300;
      await desk.store.limits.pauseProvider({ tool: 'pay', until: new Date(untilMs).toISOString(), reason: 'Busy.' });
      return BUSY;
    });

    expect(await desk.follow(aPayment())).toMatchObject({ status: 'completed' });
    expect(starts[1]).toBeGreaterThanOrEqual(untilMs);
  });

  it.each([Number.NaN, Infinity])(
    "of %d seconds doesn't turn a failure into an unknown outcome",
    async (holdSeconds) => {
      configurePayKind(() => ({ ...BUSY, holdSeconds }));

      expect(await desk.follow(aPayment())).toMatchObject({ status: 'completed_with_error' });
    },
  );
});
