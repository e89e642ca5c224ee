import { describe, expect, it } from 'vitest';
import { callWithRetries } from '../../src/activities/retry.ts';
import type { CallAttempt } from '../../src/store/dispatch/calls.ts';
import { withFakeTimers } from '../support/fake-timers.ts';
import { until } from '../support/until.ts';

/** A log in memory with the latest state of each attempt. */
function aLog(): { saveAttempt(call: CallAttempt): Promise<void>; all(): CallAttempt[] } {
  const calls = new Map<string, CallAttempt>();
  return { saveAttempt: async (call) => void calls.set(call.id, call), all: () => [...calls.values()] };
}

const WHAT = { name: 'look', subject: 'draft-1' };

describe('a repeatable call', () => {
  it('logs every attempt with its result', async () => {
    const log = aLog();
    const call = async (_signal: AbortSignal, attempt: number): Promise<string> => {
      await new Promise((resolve) => setTimeout(resolve, 250));
      if (attempt === 1) throw new Error('the token=hunter2 was refused');
      return 'seen';
    };

    const result = await withFakeTimers(() => callWithRetries({ ...WHAT, call, log }));

    expect(result).toEqual({ kind: 'ok', value: 'seen' });
    expect(log.all()).toEqual([
      {
        ...WHAT,
        id: expect.any(String) as string,
        number: 1,
        outcome: 'failed',
        error: 'the token=[removed] was refused',
        elapsedMs: 250,
        time: '2026-03-01T09:00:00.000Z',
      },
      {
        ...WHAT,
        id: expect.any(String) as string,
        number: 2,
        outcome: 'ok',
        error: null,
        elapsedMs: 250,
        time: '2026-03-01T09:00:01.250Z',
      },
    ]);
  });

  it('is logged at its start, so that attempts of a killed process are visible', async () => {
    const log = aLog();
    let give: (seen: string) => void = () => undefined;
    const given = new Promise<string>((resolve) => (give = resolve));
    const ending = callWithRetries({ ...WHAT, call: () => given, log });

    const [begun] = await until('the attempt in the log', () => log.all().length > 0 && log.all());

    expect(begun).toMatchObject({ number: 1, outcome: 'begun', error: null });
    give('seen');
    await ending;
    expect(log.all()).toMatchObject([{ outcome: 'ok' }]);
  });

  it('gives up an attempt after its timeout, and aborts its signal', async () => {
    const log = aLog();
    const signals: AbortSignal[] = [];
    const call = (signal: AbortSignal): Promise<never> => {
      signals.push(signal);
      return new Promise(() => undefined);
    };

    await expect(withFakeTimers(() => callWithRetries({ ...WHAT, call, log, timeoutMs: 5_000 }))).rejects.toThrow(
      'No answer within 5 s.',
    );

    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true]);
    expect(log.all().map(({ outcome, elapsedMs }) => [outcome, elapsedMs])).toEqual([
      ['timed_out', 5_000],
      ['timed_out', 5_000],
      ['timed_out', 5_000],
    ]);
  });

  it('throws the last error unchanged, even a synchronous one', async () => {
    const errors = [new Error('first'), new TypeError('second'), new RangeError('third')];
    const call = (_signal: AbortSignal, attempt: number): Promise<never> => {
      throw errors[attempt - 1] ?? new Error('one attempt too many');
    };

    await expect(withFakeTimers(() => callWithRetries({ ...WHAT, call, log: aLog() }))).rejects.toBe(errors[2]);
  });

  it('succeeds even if logging fails', async () => {
    const record = (): Promise<never> => Promise.reject(new Error('the database is down'));

    const result = await callWithRetries({
      ...WHAT,
      call: async () => 'seen',
      log: { saveAttempt: record },
    });

    expect(result).toEqual({ kind: 'ok', value: 'seen' });
  });

  it('is not retried after a cancellation, and returns no fallback then', async () => {
    const gone = new AbortController();
    const log = aLog();
    const call = (): Promise<never> => {
      gone.abort(new Error('the activity was cancelled'));
      return new Promise(() => undefined);
    };

    await expect(callWithRetries({ ...WHAT, call, log, signal: gone.signal, fallback: 'none' })).rejects.toThrow(
      'the activity was cancelled',
    );
    expect(log.all()).toHaveLength(1);
  });
});
