import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { openDatabase } from '../../src/store/open.ts';
import { holdOpenWork } from '../../src/store/operations/hold-open-work.ts';
import { startEndingOrphanedWork } from '../../src/worker/orphan-sweep.ts';
import { withClockAhead } from '../support/clock-ahead.ts';
import { describeOnPostgresql } from '../support/databases.ts';
import { aDispatch, requestOf, startDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';

const HOUR_MS = 3_600_000;

describeOnPostgresql('two namespaces on one database', (fresh) => {
  let receiver: Receiver;
  beforeAll(async () => {
    receiver = await startReceiver();
  });
  afterAll(() => receiver.close());

  const started: Mandate[] = [];
  afterEach(async () => {
    for (const each of started.splice(0)) await each.stop();
  });

  /** Starts the workers of the right namespace, and none in the wrong one. */
  async function start() {
    const database = await fresh();
    const { location } = database;
    const env = { ...receiver.env, DATABASE_URL: (location as { url: string }).url };
    const right = await startMandate({ namespace: 'right', env, roles: ['worker'] });
    const wrong = await startMandate({ namespace: 'wrong', env, roles: [] });
    started.push(right, wrong);
    /** Opens a request that is old enough for the sweep, and returns a function that reads its status. */
    const ask = async () => {
      const request = aDispatch(`${receiver.url}/ok`);
      await requestOf(await startDispatch(right.client, request));
      await database.execute(`update requests set created_at = '${new Date(Date.now() - 60_000).toISOString()}'`);
      return async () => (await right.store.requests.get(request.draftId))?.state.draft?.status;
    };
    return { location, right, wrong, ask };
  }

  /** Sweeps until the request has ended, or the sweep has reported a problem. */
  async function sweep({ client, store }: Mandate, readStatus: () => Promise<string | undefined>): Promise<void> {
    const troubles: unknown[] = [];
    const onTrouble = (trouble: unknown): void => void troubles.push(trouble);
    const sweeping = startEndingOrphanedWork({ workflows: client.workflow, store, everyMs: 50, onTrouble });
    try {
      await until('the sweep', async () => troubles.length > 0 || (await readStatus()) !== 'pending');
    } finally {
      await sweeping.stop();
    }
  }

  it('refuses the workers of the second while a request is open', async () => {
    const { wrong, ask } = await start();
    const readStatus = await ask();

    await sweep(wrong, readStatus);

    expect(await readStatus()).toBe('pending');
    await expect(wrong.work(['executor'])).rejects.toThrow('another Temporal namespace');
  });

  it('suggests a gap from when the first was last seen, because the database may have been restored', async () => {
    const { right, wrong, ask } = await start();
    await ask();
    await right.rest();
    const stoppedAt = new Date().toISOString();

    const refusal = await wrong.work(['executor']).then(String, String);

    const [, since = ''] = /--set-back-to (\S+)/.exec(refusal) ?? [];
    expect(Date.parse(since)).toBeLessThanOrEqual(Date.parse(stoppedAt));
  });

  it('cancels nothing if the second started while nothing was open, even after the first has stopped', async () => {
    const { right, wrong, ask } = await start();
    await wrong.work(['executor']);
    const readStatus = await ask();
    await right.rest();

    await sweep(wrong, readStatus);

    expect(await readStatus()).toBe('pending');
    await right.work(['worker']);
  });

  it('cancels the open requests of a lost Temporal after --set-back-to', async () => {
    const { location, right, wrong, ask } = await start();
    const readStatus = await ask();
    await right.rest();
    const database = await openDatabase(location);
    await holdOpenWork(database, new Date().toISOString(), 'olga');
    await database.close();

    await wrong.work(['worker']);
    await sweep(wrong, readStatus);

    expect(await readStatus()).toBe('cancelled');
  });

  it('forgets a namespace that has stopped, once none of its work is open', async () => {
    const { right, ask } = await start();
    const { namespaces } = right.store;
    expect(await namespaces.join('new')).toBe('shared');
    const readStatus = await ask();
    await right.rest();

    expect(await withClockAhead(HOUR_MS, () => namespaces.join('new'))).toBe('shared');
    const [workflowId = ''] = await right.store.requests.listOpenRequestWorkflowIds('agent-1');
    await right.client.workflow.getHandle(workflowId).terminate();
    await sweep(right, readStatus);
    expect(await withClockAhead(2 * HOUR_MS, () => namespaces.join('new'))).toBe('alone');
  });

  it('admits one of two that start at the same time after an upgrade', async () => {
    const { right, wrong, ask } = await start();
    await ask();
    await right.rest();
    await right.store.namespaces.forgetAll();

    const joined = await Promise.all([right.store.namespaces.join('one'), wrong.store.namespaces.join('two')]);

    expect(joined.toSorted()).toEqual(['alone', 'refused']);
  });
});
