import { setTimeout as sleep } from 'node:timers/promises';
import { newIds, startAndWait } from './actions.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Times } from './figure.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import type { Variant } from './variant.ts';

// Wait for the action's remaining work, which would otherwise delay the next one.
const BETWEEN_MS = 50;
const PARKED_AT_ONCE = 10;

/** From sending an approval to the arrival of the delivery, one at a time and in turn. Returns the ids it used too. */
export async function measureLatency(
  { client, receiver, variants }: BenchEnvironment,
  samples: number,
): Promise<{ times: Times[]; ids: readonly string[] }> {
  const timeOne = async (variant: Variant, id: string): Promise<number> => {
    const arrival = receiver.arrival(id);
    const began = performance.now();
    await variant.approve(id);
    const elapsed = (await arrival) - began;
    await client.workflow.getHandle(variant.workflowId(id)).result();
    await sleep(BETWEEN_MS);
    return elapsed;
  };
  const [bare, mandate] = variants;
  const times: Times[] = [];
  const ids = newIds(samples);
  await repeatMeasurement(Math.ceil(samples / PARKED_AT_ONCE), async (turn) => {
    const parked = ids.slice(turn * PARKED_AT_ONCE, (turn + 1) * PARKED_AT_ONCE);
    for (const variant of variants) await startAndWait(client, variant, parked);
    for (const id of parked) times.push({ bare: await timeOne(bare, id), mandate: await timeOne(mandate, id) });
  });
  return { times, ids: ids.slice(0, times.length) };
}
