import { randomBytes } from 'node:crypto';
import { sql } from 'kysely';
import { expect, it, onTestFinished } from 'vitest';
import { listRowConditions } from '../../../src/store/database/visible-rows.ts';
import { openDatabase, openStore, type Store } from '../../../src/store/open.ts';
import { sqlEntryMatches } from '../../../src/store/search/entry-text.ts';
import { describeOnEachDatabase, describeOnPostgresql, openFresh } from '../../support/databases.ts';
import { findColumnsAt } from '../../support/erasure.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';
import { databaseUrl, dropDatabase, onPostgresql, TEST_DATABASE_URL } from '../../support/reused-databases.ts';
import { RunOnStore } from '../../support/run-on-store.ts';
import { fillTexts, NAMES, searchLists, type TextName } from './fill-texts.ts';

const SEARCHES: readonly (readonly [search: string, ...found: TextName[]])[] = [
  ['österreich', 'austria'],
  ['O\u0308STERREICH', 'austria'],
  ['osterreich LIEFERUNG', 'austria'],
  ['STRASSE', 'street'],
  ['GROẞE straße', 'street'],
  ['diyarbakır', 'turkey'],
  ['Diyarbakir ILICA', 'turkey'],
  ['caf\u00e9', 'composed', 'decomposed'],
  ['CAFE\u0301', 'composed', 'decomposed'],
  ['ren\u00e9e', 'decomposed'],
  ['жуков ПЕТР', 'cyrillic'],
  ['κως', 'greek'],
  ['ｶﾞｲﾄﾞ', 'japanese'],
  ['カイト'],
  ['  offer\u00a0 seats ', 'seats'],
  ['offer österreich'],
  ['%', 'percent'],
  ['20%', 'percent'],
  ['f!', 'percent'],
  ['off%seats'],
  ['new_folder', 'path'],
  ['\\', 'path'],
  [String.raw`c:\NEW`, 'path'],
  ['"', 'quotes'],
  ['it’s', 'quotes'],
  ["' or 1=1 --"],
  ['\\"'],
  ['l\0b', 'control'],
  ['half\ud83d'],
  ['1,249.50', 'cents'],
  ['249.50'],
  ['tomorrow', 'secret'],
  ['ghp_abc'],
  ['swordfish'],
  ['password'],
  ['x'.repeat(60_000)],
  [' ', ...NAMES],
];

const EXPECTED = SEARCHES.map(([search, ...found]) => ({
  search,
  inbox: found,
  decided: found,
  runs: found,
  ledger: found,
}));

async function searchForEach(store: Store): Promise<object[]> {
  const results: object[] = [];
  for (const [search] of SEARCHES) results.push({ search, ...(await searchLists(store, search)) });
  return results;
}

describeOnEachDatabase('a search', (fresh) => {
  it('finds the same rows in the inbox, Decided, the runs and the ledger', async () => {
    const store = await openFresh(fresh);
    await fillTexts(store);

    expect(await searchForEach(store)).toEqual(EXPECTED);
  });

  it('finds them in a database from before the search had its own texts, and skips damaged rows', async () => {
    const database = await fresh();
    const store = await database.open();
    await fillTexts(store);
    const { requestId } = await openOn(store);
    await database.execute(`
      drop table ledger_texts; alter table runs drop column requester;
      ${['requests', 'runs', 'ledger_contents', 'call_log'].map((table) => `alter table ${table} drop column search_text;`).join('')}
      delete from asked where request_id = '${requestId}'; update requests set state = 'gone' where id = '${requestId}';
      delete from request_keys where request_id = '${requestId}';
      delete from mandate_migrations where name = '0074_search_texts'`);

    const upgraded = await database.open();
    await upgraded.migrate();

    expect(await searchForEach(upgraded)).toEqual(EXPECTED);
    expect(await upgraded.runs.listRuns({ requester: aRunRequest([]).requester, limit: 99 })).toHaveLength(
      NAMES.length,
    );
  });

  it('stores no secret, and nothing that retention has erased', async () => {
    const database = await fresh();
    const store = await database.open();
    await fillTexts(store);
    for (const secret of ['swordfish', 'ghp_abcdefgh12'])
      expect((await findColumnsAt(database.location, secret)).join()).not.toContain('search_text');
    await database.execute("delete from requests where id like 'o-%'; delete from asked");
    expect(await findColumnsAt(database.location, 'osterreich')).toEqual([
      'ledger_contents.search_text',
      'requests.search_text',
      'runs.search_text',
    ]);

    const pruning = [
      { from: '', before: '9999' },
      { isDryRun: false, nowMs: Date.now() },
    ] as const;
    await store.pruning.pruneRequests(...pruning);
    await store.pruning.pruneRuns(...pruning);
    await store.pruning.pruneEntries(...pruning);

    expect(await findColumnsAt(database.location, 'osterreich')).toEqual([]);
    expect(await searchLists(store, 'österreich')).toEqual({ inbox: [], decided: [], runs: [], ledger: [] });
    expect(await searchLists(store, 'letter ana')).toMatchObject({ decided: NAMES, ledger: NAMES });
  });

  it('finds, counts and offers nothing that the reader may not see', async () => {
    const store = await openFresh(fresh);
    await fillTexts(store);
    const stranger = store.visibleTo({ person: 'eve', owned: [] });
    const approver = store.visibleTo({ person: 'ana', owned: [] });

    expect(await searchLists(stranger, 'österreich')).toEqual({ inbox: [], decided: [], runs: [], ledger: [] });
    expect(await stranger.runs.countRunsByFilter({ search: 'österreich' })).toMatchObject({ all: 0 });
    expect(await stranger.runs.listChoices()).toEqual({ pipelines: [], requesters: [] });
    const found = ['austria'];
    expect(await searchLists(approver, 'österreich')).toEqual({
      inbox: found,
      decided: found,
      runs: [],
      ledger: found,
    });
  });

  it('finds a long ID by six of its characters, so that a short number only finds values', async () => {
    const store = await openFresh(fresh);
    const runId = '8850017734120906';
    await new RunOnStore(store, runId).open(aRunRequest([aGate()]));
    await openOn(store, { run: runId });
    const count = async (search: string): Promise<number[]> => [
      (await store.runs.listRuns({ search, limit: 9 })).length,
      (await store.requests.listInbox({ search, limit: 9 })).length,
      (await store.searchLedger({ text: search, type: 'run.started', limit: 9 })).length,
    ];

    expect(await count('885001')).toEqual([1, 1, 1]);
    expect(await count('7734')).toEqual([0, 0, 0]);
  });

  it('filters by a project whose name starts with an umlaut', async () => {
    const store = await openFresh(fresh);
    const { requestId } = await openOn(store, { context: { project: 'Österreich' } });
    await openOn(store, { context: { project: 'österreich' } });

    expect(await store.requests.listInbox({ project: 'Österreich', limit: 9 })).toMatchObject([{ requestId }]);
  });
});

describeOnPostgresql("a search of one person's ledger", (fresh) => {
  it('finds the watchers and the denied call of each entry by an index', async () => {
    const { location } = await fresh();
    const database = await openDatabase(location);
    onTestFinished(() => database.close());
    const query = sql`select * from ledger where ${sqlEntryMatches('postgresql', 'order')}`;
    const views = new Map(listRowConditions('postgresql', "'person/ana'"));

    const plan = await database.write(async (tx) => {
      await sql`set local enable_seqscan = off`.execute(tx);
      return sql`explain with reader_groups as (select '' as group_name),
        ledger as (select * from ledger as own where ${sql.raw(views.get('ledger')!)}) ${query}`.execute(tx);
    });

    expect(JSON.stringify(plan.rows)).toMatch(/Index Cond: \(workflow_id = CASE/);
    expect(JSON.stringify(plan.rows)).toMatch(/Index Cond: \(id = substr\(\(?\w+\.entry_id/);
  });
});

describeOnPostgresql('a search under another locale', () => {
  it.each(["locale 'C'", "locale 'C' locale_provider icu icu_locale 'tr-TR'"])(
    'finds the same rows: %s',
    async (locale) => {
      const name = `mandate_test_${randomBytes(6).toString('hex')}`;
      await onPostgresql(TEST_DATABASE_URL, `create database ${name} template template0 encoding 'UTF8' ${locale}`);
      const store = await openStore({ url: databaseUrl(name) });
      onTestFinished(() => store.close().then(() => dropDatabase(name)));
      await store.migrate();
      await fillTexts(store);

      expect(await searchForEach(store)).toEqual(EXPECTED);
    },
  );
});
