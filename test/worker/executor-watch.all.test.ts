import { beforeEach, expect, it } from 'vitest';
import type { Store } from '../../src/store/open.ts';
import { watchExecutors } from '../../src/worker/executor-watch.ts';
import { describeOnSqlite, openFresh } from '../support/databases.ts';

describeOnSqlite('an approved action without an executor', (fresh) => {
  let store: Store;
  let nowMs: number;
  beforeEach(async () => {
    store = await openFresh(fresh);
    nowMs = 0;
  });

  const watch = (approved: readonly string[] = ['d1']): (() => Promise<void>) => {
    const states = approved.map((requestId) => ({ requestId, workflowId: `action/${requestId}`, createdAtMs: 0 }));
    const requests = { ...store.requests, listStates: async () => states };
    return watchExecutors({ store: { ...store, requests }, now: () => nowMs });
  };
  const told = async (): Promise<string[]> =>
    (await store.notifications.listAbout('executors')).map((each) => each.class);
  const executor = (): Promise<void> => {
    const now = new Date().toISOString();
    return store.executors.recordHeartbeat({ id: 'e1', host: 'h', pid: 1, startedAt: now, seenAt: now });
  };

  it('is told after two minutes, once by all processes, and once more when there is one again', async () => {
    const [one, other] = [watch(), watch()];
    await Promise.all([one(), other()]);
    nowMs = 119_000;
    await one();
    expect(await told()).toEqual([]);

    nowMs = 120_000;
    await Promise.all([one(), other()]);
    nowMs = 600_000;
    await one();
    expect(await told()).toEqual(['executor_missing']);

    await executor();
    await Promise.all([one(), other()]);
    await one();
    expect(await told()).toEqual(['executor_missing', 'executor_returned']);
  });

  it('is not told while nothing was approved, or an executor runs', async () => {
    const idle = watch([]);
    await idle();
    nowMs = 600_000;
    await idle();
    await executor();
    const busy = watch();
    await busy();
    nowMs = 1_200_000;
    await busy();

    expect(await told()).toEqual([]);
  });
});
