import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { BARE_TASK_QUEUE, type BareInput } from './bare-messages.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { issueKeys, startCallServer } from './call-server.ts';
import { figureOfTimes, type Figure, type Times } from './figure.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import { BODY } from './variant.ts';

// Work that follows an answer would delay the next sample.
const BETWEEN_MS = 50;

/**
 * From the request of a tool call that a line with a condition and a budget allows, over HTTP to `mandate serve`, to its
 * recorded outcome. The bare workflow has one activity. Both make the same delivery.
 */
export async function measureTools(
  environment: BenchEnvironment,
  { warmUp, latencySamples }: { readonly warmUp: number; readonly latencySamples: number },
): Promise<Figure[]> {
  const { client, receiver, variants, startWorker } = environment;
  const workers = await Promise.all(variants.map((variant) => startWorker(variant)));
  const [key = ''] = await issueKeys(environment, ['poster']);
  const server = await startCallServer(environment);
  const timeBoth = async (): Promise<Times> => {
    const input: BareInput = { id: randomUUID(), url: receiver.url, body: BODY };
    const bare = await time(() =>
      client.workflow.execute('bareAllowed', {
        taskQueue: BARE_TASK_QUEUE,
        workflowId: `bare/${input.id}`,
        args: [input],
      }),
    );
    const mandate = await time(() => server.call(key, 'bench'));
    return { bare, mandate };
  };
  try {
    await repeatMeasurement(warmUp, timeBoth);
    const times = await repeatMeasurement(latencySamples, timeBoth);
    return [
      figureOfTimes('allowed tool call, request to recorded outcome, p50', times, 0.5, { atMost: 1.5 }),
      figureOfTimes('allowed tool call, request to recorded outcome, p95', times, 0.95),
    ];
  } finally {
    await Promise.all([server.stop(), ...workers.map((worker) => worker.stop())]);
  }
}

async function time(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  const elapsed = performance.now() - began;
  await sleep(BETWEEN_MS);
  return elapsed;
}
