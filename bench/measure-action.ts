import { approveAll, newIds, startAndWait } from './actions.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import { figureOfTimes, type Figure } from './figure.ts';
import { measureAllowed } from './measure-allowed.ts';
import { measureEvents } from './measure-events.ts';
import { measureLatency } from './measure-latency.ts';
import { measureThroughput } from './measure-throughput.ts';
import { measureTransactions } from './measure-transactions.ts';

interface ActionSizes {
  readonly warmUp: number;
  readonly latencySamples: number;
  readonly transactions: number;
  readonly rounds: number;
  readonly actionsPerRound: number;
}

const LATENCY_GOAL = { atMost: 4.3 };
const CLOCK_AHEAD_MS = 100;

/** All figures of one action, compared with the bare workflow. */
export async function measureAction(
  environment: BenchEnvironment,
  { warmUp, latencySamples: samples, transactions, rounds, actionsPerRound: actions }: ActionSizes,
  progress: (line: string) => void,
): Promise<Figure[]> {
  const { client, variants, startWorker, database } = environment;
  const mandate = await startWorker(variants[1], undefined, true);
  const bare = await startWorker(variants[0]);
  progress(`Warming up: ${warmUp} actions each`);
  for (const variant of variants) {
    const ids = newIds(warmUp);
    await startAndWait(client, variant, ids);
    await approveAll(client, variant, ids);
  }
  progress(`Throughput: ${rounds} rounds of ${actions} actions each`);
  const throughput = await measureThroughput(environment, { bare, mandate }, { rounds, actions });
  progress(`Latency and events: ${samples} actions each, one at a time`);
  const { times, ids } = await measureLatency(environment, samples);
  const events = await measureEvents(environment, ids);
  // Only SQLite's log shows the commits of one database.
  const commits = database === 'SQLite' ? [await measureTransactions(environment, transactions)] : [];
  progress(`Allowed actions: ${samples} each, one at a time`);
  const allowed = await measureAllowed(environment, { warmUp: Math.ceil(warmUp / 5), samples });
  progress(`Latency with the workers' clocks ${CLOCK_AHEAD_MS} ms ahead`);
  for (const worker of [bare, mandate]) await worker.advanceClock(CLOCK_AHEAD_MS);
  const ahead = await measureLatency(environment, samples);
  await Promise.all([bare.stop(), mandate.stop()]);
  return [
    events,
    ...commits,
    ...throughput,
    figureOfTimes('approve to effect begun, p50', times, 0.5, LATENCY_GOAL),
    figureOfTimes('approve to effect begun, p95', times, 0.95),
    figureOfTimes(`approve to effect begun, clock ${CLOCK_AHEAD_MS} ms ahead, p50`, ahead.times, 0.5, LATENCY_GOAL),
    allowed,
  ];
}
