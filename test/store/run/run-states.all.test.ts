import { expect, it } from 'vitest';
import { describeOnEachDatabase, describeOnSqlite, openFresh } from '../../support/databases.ts';
import { fillRecords } from '../../support/example-records.ts';
import { openOn } from '../../support/requests.ts';

describeOnEachDatabase('the list of runs', (fresh) => {
  it('is filtered, searched and counted', async () => {
    const store = await openFresh(fresh);
    await fillRecords(store);
    await openOn(store, { run: '8850017734120906' });
    const names = async (query: Parameters<typeof store.runs.listRuns>[0]): Promise<string[]> =>
      (await store.runs.listRuns(query)).map(({ pipeline }) => pipeline);

    expect(await names({ limit: 10, only: 'waiting' })).toEqual(['release']);
    expect(await names({ limit: 10, only: 'running' })).toEqual([]);
    expect(await names({ limit: 2, only: 'failed' })).toEqual(['triage', 'refund-orders']);
    expect(await names({ limit: 10, search: 'REFUND' })).toEqual(['refund-orders']);
    expect(await names({ limit: 10, search: '88500177' })).toEqual(['release']);
    // Wildcards of SQL are matched literally.
    expect(await names({ limit: 10, search: '%' })).toEqual([]);
    expect(await store.runs.countRunsByFilter({})).toEqual({ all: 5, running: 0, waiting: 1, failed: 3 });
    expect(await store.runs.countRunsByFilter({ search: 'refund' })).toEqual({
      all: 1,
      running: 0,
      waiting: 0,
      failed: 1,
    });
    const states = await store.runs.listStates(['8850017734120906', '5062745219882361']);
    expect(states.flatMap(({ runId, waits = [] }) => waits.map(({ cause }) => [runId, cause]))).toEqual([
      ['8850017734120906', 'decision'],
    ]);
  });
});

describeOnSqlite('the time that a page of records takes', (fresh) => {
  it.each([
    ['select id, state from runs where has_failed = 1 order by started_at desc, id desc limit 50', 'INDEX runs_failed'],
    ['select id from runs order by started_at desc, id desc limit 50', 'COVERING INDEX runs_listed'],
    ["select count(*) from runs where lower(pipeline) like '%x%'", 'COVERING INDEX runs_listed'],
    [
      "select draft_id, claimed_at from effect_claims where agent = 'a' and claimed_at >= '2026' order by claimed_at",
      'COVERING INDEX effect_claims_of_agent',
    ],
    [
      "select id, created_at from requests where agent = 'a' and created_at >= '2026' and workflow_id like 'action/%'",
      'COVERING INDEX requests_of_agent',
    ],
    ["select * from ledger where time >= '2026' order by time desc, position desc limit 50", 'INDEX ledger_by_time'],
  ])('uses an index: %s', async (statement, index) => {
    const database = await fresh();
    await (await database.open()).migrate();

    const plan = await database.query(`explain query plan ${statement}`);

    expect(plan).toEqual([expect.objectContaining({ detail: expect.stringContaining(`USING ${index}`) })]);
  });
});
