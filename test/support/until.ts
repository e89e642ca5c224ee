import { setTimeout as sleep } from 'node:timers/promises';
import { MandateError } from '../../src/client/error.ts';
import { getGrpcCode } from '../../src/lib/grpc-status.ts';

const DEADLINE_EXCEEDED = 4;
// A missing value should fail its test soon. A wait for one of the product's own timeouts passes a longer time.
const PATIENCE_SECONDS = Number(process.env['TEST_PATIENCE_SECONDS'] ?? 60);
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
    if (found !== undefined && found !== false) {
      warnIfClose(what, seconds, giveUpAt);
      return found;
    }
    if (Date.now() > giveUpAt) throw new Error(`Waited ${seconds} s for ${what}.`);
    // Costly looks become rarer, so that they leave the processor to the work that they wait for.
    const lookMs = performance.now() - lookedAt;
    costMs += lookMs;
    const longestMs = lookMs > COSTLY_MS ? 1_000 : 300;
    await sleep(Math.min(Math.max(2 * costMs, 25), longestMs));
  }
}

/** Returns the result of a promise, but fails as soon as `until` would if it stays pending. */
export async function within<T>(what: string, promise: Promise<T>, seconds = PATIENCE_SECONDS): Promise<T> {
  const giveUpAt = Date.now() + seconds * 1_000;
  const settled = new AbortController();
  const expiry = sleep(seconds * 1_000, undefined, { signal: settled.signal }).then(() => {
    throw new Error(`Waited ${seconds} s for ${what}.`);
  });
  try {
    const result = await Promise.race([promise, expiry]);
    warnIfClose(what, seconds, giveUpAt);
    return result;
  } finally {
    settled.abort();
  }
}

/** Names a wait that would fail on a slower machine. */
function warnIfClose(what: string, seconds: number, giveUpAt: number): void {
  const usedSeconds = Math.round(seconds - (giveUpAt - Date.now()) / 1_000);
  if (usedSeconds > seconds / 2) process.stderr.write(`SLOW: waited ${usedSeconds} of ${seconds} s for ${what}.\n`);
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
