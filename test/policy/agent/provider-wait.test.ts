import { expect, it } from 'vitest';
import { nextAttemptMs } from '../../../src/policy/agent/provider-wait.ts';

const MINUTE_MS = 60_000;

/** Returns the minutes of each wait for a provider that always refuses. */
function listWaits(cause: 'outage' | 'usage limit', endMs?: number): number[] {
  const waits = Array.from({ length: 100 }, (_, earlier) => nextAttemptMs(cause, earlier, 0, endMs));
  return waits.flatMap((ms) => (ms === undefined ? [] : ms / MINUTE_MS));
}

it('gives up on an outage after an hour', () => {
  expect(listWaits('outage')).toEqual([1, 2, 4, 8, 16, 32]);
});

it('gives up on a usage limit without a reported end after five hours', () => {
  expect(listWaits('usage limit')).toEqual([15, 15, 15, 15, 16, 32, 64, 128]);
});

it('waits for the reported end of a usage limit, and longer each time if the limit stays', () => {
  expect(nextAttemptMs('usage limit', 0, 0, 600 * MINUTE_MS)).toBe(600 * MINUTE_MS);
  expect(listWaits('usage limit', MINUTE_MS)).toEqual([1, 2, 4, 8, 16, 32, 64, 128]);
});
