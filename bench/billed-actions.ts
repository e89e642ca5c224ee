import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchEnvironment } from './bench-environment.ts';

// The server publishes its counters once a second.
const PUBLISHED_AFTER_MS = 1_500;

/** Returns the server's count of the operations that Temporal Cloud would have billed so far. */
export async function countBilledActions({ metricsUrl }: BenchEnvironment): Promise<number> {
  await sleep(PUBLISHED_AFTER_MS);
  const metrics = await (await fetch(metricsUrl)).text();
  const counters = [...metrics.matchAll(/^action\{.*namespace="default".*\} (\S+)$/gm)];
  return counters.reduce((sum, [, count]) => sum + Number(count), 0);
}
