import { setTimeout as sleep } from 'node:timers/promises';
import { MandateError } from '../../src/client/error.ts';
import { getGrpcCode } from '../../src/temporal/status-codes.ts';

const DEADLINE_EXCEEDED = 4;
// Shorter than the test timeout, so that the error names what was missing.
const PATIENCE_SECONDS = 150;
// Such as a read through Temporal and a worker.
const COSTLY_MS = 30;

/** Waits until `look` returns something, and returns it. Fails after `seconds` and names what was missing. */
export async function until<T>(
  what: string,
  look: () => T | undefined | false | Promise<T | undefined | false>,
  seconds = PATIENCE_SECONDS,
): Promise<T> {
  const giveUpAt = Date.now() + seconds * 1_000;
  let costMs = 0;
  for (;;) {
    const lookedAt = performance.now();
    const found = await lookOnce(look);
    if (found !== undefined && found !== false) return found;
    if (Date.now() > giveUpAt) throw new Error(`Waited ${seconds} s for ${what}.`);
    // Costly looks become rarer, so that they leave the processor to the work that they wait for.
    const lookMs = performance.now() - lookedAt;
    costMs += lookMs;
    const longestMs = lookMs > COSTLY_MS ? 1_000 : 300;
    await sleep(Math.min(Math.max(2 * costMs, 25), longestMs));
  }
}

/** Retries queries that time out on a busy machine. */
async function lookOnce<T>(look: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await look();
  } catch (error) {
    if (getGrpcCode(error) === DEADLINE_EXCEEDED) return undefined;
    if (error instanceof MandateError && error.type === 'NoWorker') return undefined;
    throw error;
  }
}
