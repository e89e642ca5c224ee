import { setTimeout as sleep } from 'node:timers/promises';
import { newIds, startAndWait } from './actions.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import type { Variant } from './variant.ts';
import type { WorkerChild } from './worker-child.ts';

// So that everything parked stays in the cache.
const CACHED_PER_ACTION = 2;
// A longer backlog would add memory that has nothing to do with waiting.
const BATCH = 100;
// Of processor time; pollers and timers of an idle worker take less.
const QUIET_SECONDS_A_SECOND = 0.05;
const QUIET_WITHIN_MS = 15_000;

/** The resident memory of a worker, and the live heap of its workflows. */
type Memory = Readonly<Record<'rss' | 'heap', number>>;

/** What each parked action adds to its worker's memory while the worker keeps all of them cached. */
export async function measureMemory(
  { client, variants: [bare, mandate], startWorker }: BenchEnvironment,
  { before: earlier, parked }: { readonly before: number; readonly parked: number },
): Promise<Figure[]> {
  const park = async (variant: Variant, count: number): Promise<void> => {
    for (let left = count; left > 0; left -= BATCH) await startAndWait(client, variant, newIds(Math.min(left, BATCH)));
  };
  const kibEach = async (variant: Variant): Promise<Memory> => {
    const worker = await startWorker(variant, Math.max(CACHED_PER_ACTION * (earlier + parked), 100));
    // A new worker's heap grows and shrinks by more than a few hundred actions take, so the first ones aren't measured.
    await park(variant, earlier);
    const before = await measureQuiet(worker);
    await park(variant, parked);
    const after = await measureQuiet(worker);
    await worker.stop();
    return { rss: (after.rss - before.rss) / 1024 / parked, heap: (after.heap - before.heap) / 1024 / parked };
  };
  const [bareKib, mandateKib] = await Promise.all([kibEach(bare), kibEach(mandate)]);
  const toFigure = (name: string, part: keyof Memory): Figure => ({
    name: `${name} per parked action (${parked} parked)`,
    unit: 'KiB',
    bare: bareKib[part],
    mandate: mandateKib[part],
    goal: { atMost: 1.5 },
  });
  // Resident memory also moves with the garbage collector and the operating system. The heap shows which is the cause.
  return [toFigure('worker memory', 'rss'), toFigure('heap of workflows', 'heap')];
}

/** Once nothing is under way any more: what was parked last may still be writing. */
async function measureQuiet(worker: WorkerChild): Promise<Memory> {
  const giveUpAt = Date.now() + QUIET_WITHIN_MS;
  for (let busy = true; busy && Date.now() < giveUpAt;) {
    const before = await worker.ask('cpuSeconds');
    await sleep(1_000);
    busy = (await worker.ask('cpuSeconds')) - before > QUIET_SECONDS_A_SECOND;
  }
  // This comes first, because it collects the garbage of the workflows.
  const heap = await worker.ask('heapBytes');
  return { heap, rss: await worker.ask('rssBytes') };
}
