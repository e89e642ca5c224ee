import { vi } from 'vitest';

/** Runs work on a clock that jumps to the next timer whenever everything is waiting. */
export async function withFakeTimers<T>(work: () => Promise<T>): Promise<T> {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'], now: new Date('2026-03-01T09:00:00.000Z') });
  try {
    const result = work();
    await Promise.allSettled([result, vi.runAllTimersAsync()]);
    return await result;
  } finally {
    vi.useRealTimers();
  }
}
