import { afterEach, expect, it, vi } from 'vitest';
import { setAwakeTimeout } from '../../src/lib/awake.ts';

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

it('leaves out the time in which the process did not run', () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
  let sleptMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => Date.now() + sleptMs);
  const onDue = vi.fn<() => void>();
  setAwakeTimeout(onDue, 10_000);

  vi.advanceTimersByTime(3_000);
  sleptMs = 3_600_000;
  vi.advanceTimersByTime(5_000);
  expect(onDue).not.toHaveBeenCalled();

  vi.advanceTimersByTime(2_000);
  expect(onDue).toHaveBeenCalledOnce();
});
