import { expect, it } from 'vitest';
import type { RunFilter } from '../../../src/contract/read-activities.ts';
import { rowStatusText } from '../../../src/display/run/run-row-text.ts';
import { getRunStanding } from '../../../src/display/run/standing.ts';
import type { StageEnd } from '../../../src/policy/run/record.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const HOUR_MS = 3_600_000;
const ORDER = { by: 'gus', reason: 'wait', time: '2020-01-01T00:00:00.000Z' };
const BROKEN = { status: 'failed', run: 'failed', error: 'It broke.' } as const;
const ENDS: Readonly<Record<string, StageEnd>> = {
  Completed: { status: 'completed' },
  'Action failed': { status: 'completed', warnings: [{ code: 'action_failed', stage: 'work', text: 'It failed.' }] },
  Failed: BROKEN,
  Rejected: { ...BROKEN, endCause: 'rejected' },
  Expired: { ...BROKEN, endCause: 'expired' },
  Cancelled: { ...BROKEN, run: 'cancelled' },
};

const toId = (label: string): string => label.toLowerCase().replaceAll(' ', '-');

async function addRun(store: Store, id: string, end?: StageEnd, nowMs = Date.now()): Promise<void> {
  const run = new RunOnStore(store, id);
  await run.open(aRunRequest([anAgentStage()]), nowMs);
  if (end !== undefined) await run.end({ 'stages[0]': end }, nowMs);
}

/** Adds one run for each label, with that label as its ID. */
async function fill(store: Store): Promise<void> {
  for (const [label, end] of Object.entries(ENDS)) await addRun(store, toId(label), end);
  for (const label of ['Running', 'Paused', 'Needs a decision']) await addRun(store, toId(label));
  await store.pauses.pauseRun('paused', ORDER);
  await openOn(store, { run: 'needs-a-decision' });
}

async function listLabels(store: Store, only: RunFilter): Promise<string[]> {
  return (await store.runs.listRuns({ only, limit: 50 })).map((run) => getRunStanding(run).label).sort();
}

describeOnEachDatabase('the states of runs', (fresh) => {
  it('are the same in the filters, their counts and the table of runs', async () => {
    const store = await openFresh(fresh);
    await fill(store);

    expect(await listLabels(store, 'running')).toEqual(['Running']);
    expect(await listLabels(store, 'waiting')).toEqual(['Needs a decision', 'Paused']);
    expect(await listLabels(store, 'failed')).toEqual(['Action failed', 'Failed']);
    expect(await store.runs.countRunsByFilter({})).toEqual({ all: 9, running: 1, waiting: 2, failed: 2 });
    for (const row of await store.runTable.list({ limit: 50 })) expect(toId(rowStatusText(row))).toBe(row.runId);
  });

  it('are never running during a global stop', async () => {
    const store = await openFresh(fresh);
    await fill(store);
    await store.globalStops.stopEverything({ orderId: 'stop', ...ORDER });

    const seen = [];
    for (const orderId of ['one', 'two', 'three']) {
      seen.push(await listLabels(store, 'waiting'));
      expect(await store.runs.countRunsByFilter({})).toMatchObject({ running: 0, waiting: 3 });
      await store.globalStops.resumeNextStep({ ...ORDER, orderId, time: new Date().toISOString() });
    }

    expect(seen).toEqual([
      ['Paused', 'Stopped', 'Stopped'],
      ['Needs a decision', 'Paused', 'Stopped'],
      ['Needs a decision', 'Partly stopped', 'Paused'],
    ]);
    expect(await listLabels(store, 'running')).toEqual(['Running']);
  });

  it.each(['24h', '7d'])("give the overview's counts of %s as many rows as their links have", async (period) => {
    const database = await fresh();
    const world = new PageWorld(await database.open());
    await world.store.migrate();
    await fill(world.store);
    // The overview's first hour starts later than 24 hours ago.
    await addRun(world.store, 'yesterday', BROKEN, Date.now() - 24 * HOUR_MS + 20_000);
    await addRun(world.store, 'dry');
    await database.execute("update runs set is_dry = 1 where id = 'dry'");
    await world.people('gus');
    const cookie = await world.signIn('gus');
    const read = async (path = ''): Promise<string> => (await world.get(path.replaceAll('&amp;', '&'), cookie)).text();

    const overview = await read(`/overview?period=${period}`);
    const [, allPath, all] = /href="([^"]*)">Runs started<.*?<b>(\d+)/s.exec(overview) ?? [];
    const [, completed, failedPath, failed] = /(\d+) completed, <a href="([^"]*)">(\d+) failed/.exec(overview) ?? [];

    expect((await read(allPath)).match(/<li class="row"/g)).toHaveLength(Number(all));
    expect((await read(failedPath)).match(/<li class="row"/g)).toHaveLength(Number(failed));
    expect(completed).toBe('1');
  });
});
