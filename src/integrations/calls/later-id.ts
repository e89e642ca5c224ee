import { randomBytes } from 'node:crypto';

const TIME_DIGITS = 9;

// Orders the parallel calls of a model, which can arrive within one millisecond.
let arrivals = 0;

/** Returns the ID of a call with `later`. IDs sort in the order in which the calls were made. */
export function createLaterId(madeAtMs: number): string {
  arrivals = (arrivals + 1) % 2 ** 32;
  const time = madeAtMs.toString(36).padStart(TIME_DIGITS, '0');
  return time + arrivals.toString(16).padStart(8, '0') + randomBytes(8).toString('hex');
}

/** Returns when a call with `later` was made. */
export function readLaterTimeMs(id: string): number {
  return Number.parseInt(id.slice(0, TIME_DIGITS), 36);
}
