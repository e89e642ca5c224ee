import { randomUUID } from 'node:crypto';
import type { Gap } from '../../src/contract/global-stop.ts';
import type { Store } from '../../src/store/open.ts';

/** Leaves a store as after a detected restore whose time Temporal lacks, with everything resumed. */
export async function openGap(store: Store): Promise<Gap> {
  const gap = { from: '2020-03-01T10:00:00.000Z', until: new Date().toISOString() };
  const lost = { id: `action/${randomUUID()}`, runId: '', type: 'action', closedAt: gap.from } as const;
  // A worker's sweep may compare the loss with Temporal first.
  for (let round = 0; (await store.globalStops.readGlobalStopView()).gap?.until !== gap.until; round += 1) {
    const each = { ...lost, id: `${lost.id}-${round}` };
    await store.recovery.saveComparison({ namespace: 'default', until: undefined, lost: [each] });
    await store.recovery.acceptLostWorkflow(each.id);
    const loss = await store.gaps.getLoss();
    if (loss !== undefined) await store.gaps.settleLoss(loss, gap);
  }
  await resumeEverything(store);
  return gap;
}

export async function resumeEverything(store: Store): Promise<void> {
  const order = { by: 'olga', reason: 'restored' };
  while ((await store.globalStops.getGlobalStop()) !== undefined)
    await store.globalStops.resumeNextStep({ ...order, orderId: randomUUID(), time: new Date().toISOString() });
}

export async function closeGap(store: Store): Promise<void> {
  await store.gaps.close({ by: 'olga', reason: 'checked' });
}
