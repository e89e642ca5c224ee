import { expect, it } from 'vitest';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { createRunRecord } from '../../../src/policy/run/record.ts';
import type { Store } from '../../../src/store/open.ts';
import { isRunRequesterTrusted } from '../../../src/activities/approval/requester.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aSha } from '../../support/github-events.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';

const CREATED = '2026-03-01T09:00:00.000Z';
const LATER = '2026-03-01T09:05:00.000Z';

async function saveRun(store: Store, id: string, isRequesterProven = true): Promise<void> {
  const admitted = validateRunRequest(aRunRequest([aGate()]), id);
  if (!admitted.ok) throw new Error('The run is invalid.');
  const run = createRunRecord({ runId: id, workflowId: `run/${id}`, execution: 'e' }, admitted, CREATED);
  await store.runs.upsert({ id, seen: 0, call: 'open', nowMs: 0 }, () => ({
    run: { ...run, isRequesterProven },
    facts: [],
    answer: null,
  }));
}

describeOnEachDatabase('runs', (fresh) => {
  it('keep whether their requester is proven; those of earlier versions go on acting', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    await saveRun(store, 'proven');
    for (const id of ['unproven', 'earlier']) await saveRun(store, id, false);
    await database.execute("update runs set requester_proven = null where id = 'earlier'");

    const trusted = ['proven', 'unproven', 'earlier', 'lost'].map((id) =>
      isRunRequesterTrusted(id, { store, trustNamespace: false }),
    );

    expect(await Promise.all(trusted)).toEqual([true, false, true, false]);
  });

  it('of events are due until their status is reported, and outdated by a newer commit', async () => {
    const store = await openFresh(fresh);
    const { githubRuns } = store;
    const [id, sha] = ['acme/shop#7', aSha()];
    const run = { run: 'r', repo: 'acme/shop', subject: id, sha, context: 'c', page: null, createdAt: CREATED };
    await githubRuns.updateSubject({ id, sha, isClosed: false });
    await githubRuns.add({ ...run, authors: ['ana'] });

    expect(await githubRuns.listUnreported(CREATED)).toEqual([]);
    expect(await githubRuns.listUnreported(LATER)).toMatchObject([{ status: null, authors: ['ana'] }]);
    await saveRun(store, 'r');
    expect(await githubRuns.listUnreported(CREATED)).toMatchObject([{ status: 'running' }]);
    await githubRuns.saveReported('r', 'running');
    expect(await githubRuns.listUnreported(LATER)).toEqual([]);
    expect(await githubRuns.listOutdated()).toEqual([]);

    await githubRuns.updateSubject({ id, sha: aSha(), previousSha: sha, isClosed: false });

    expect(await githubRuns.listOutdated()).toMatchObject([{ run: 'r' }]);
    expect(await githubRuns.add({ ...run, run: 'late', authors: [] })).toContain('newer commit');
  });
});
