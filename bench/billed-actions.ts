import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchEnvironment } from './bench-environment.ts';

// The server publishes its counters once a second.
const PUBLISHED_AFTER_MS = 1_500;

// The `action` metric leaves out standalone activities.
const BILLED = /^action\{|^service_requests\{.*operation="StartActivityExecution".*service_name="frontend"/;

/** Returns the server's count of the operations that Temporal Cloud would have billed so far. */
export async function countBilledActions({ metricsUrl }: BenchEnvironment): Promise<number> {
  await sleep(PUBLISHED_AFTER_MS);
  const metrics = await (await fetch(metricsUrl)).text();
  const counters = metrics.split('\n').filter((line) => line.includes('namespace="default"') && BILLED.test(line));
  return counters.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}
