import { beforeEach, expect, it } from 'vitest';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { createDatabase } from '../../../src/store/database/database.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openPostgresql } from '../../../src/store/database/postgresql.ts';
import { openSqlite } from '../../../src/store/database/sqlite.ts';
import type { DecidedQuery } from '../../../src/store/approval/request-pages.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

describeOnEachDatabase('decided requests', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
  });
  const decided = async (
    verdict: 'approve' | 'reject',
    overrides: Partial<ApprovalRequestInput> = {},
  ): Promise<string> => {
    const request = await openOn(store, overrides);
    const { digest } = await request.item();
    await request.decide({ by: 'ana', verdict, digest, reason: 'because' });
    return request.requestId;
  };
  const listed = async (query: Partial<DecidedQuery> = {}): Promise<string[]> =>
    (await store.requestPages.listClosed({ limit: 10, ...query })).map(({ state }) => state.requestId);

  it('lists the last decision first, page by page, without open requests', async () => {
    const first = await decided('approve');
    await openOn(store);
    const last = await decided('reject');

    const [page] = await store.requestPages.listClosed({ limit: 1 });

    expect(page?.state.requestId).toBe(last);
    const after = { decidedAt: page?.decidedAt ?? '', requestId: last };
    expect(await listed({ after })).toEqual([first]);
  });

  it('filters by status and searches titles, also for % and in any letter case', async () => {
    const sale = await decided('approve', { title: 'Offer 20% off' });
    const other = await decided('reject', { title: 'Offer 200 seats' });

    expect(await listed({ statuses: ['approved'] })).toEqual([sale]);
    expect(await listed({ search: 'OFFER' })).toEqual([other, sale]);
    expect(await listed({ search: '20%' })).toEqual([sale]);
  });

  it('finds requests that were decided before the migration', async () => {
    const database = await fresh({ isEmpty: true });
    const { location } = database;
    const connection = 'url' in location ? await openPostgresql(location.url) : await openSqlite(location.file);
    const older = createDatabase(connection);
    await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0015')));
    await older.close();
    const state = JSON.stringify({
      requestId: 'r1',
      question: { subject: { title: 'Paint it' }, approval: { endedAtMs: 0, terms: { requester: 'gus' } } },
    });
    await database.execute(`insert into requests
      (id, workflow_id, execution, version, given, last_call, last_answer, state, created_at, status, ended)
      values ('r1', 'approval/r1', 'e', 1, 'g', 'c', 'null', '${state}', '2026-01-01', 'approved', 1)`);
    const upgraded = await database.open();

    await upgraded.migrate();

    expect(await upgraded.requestPages.listClosed({ search: 'paint', limit: 10 })).toMatchObject([
      { decidedAt: '1970-01-01T00:00:00.000Z', state: { requestId: 'r1' } },
    ]);
  });

  it('counts the place of a request in the inbox of a person', async () => {
    const [second, first] = [await openOn(store, { priority: 'P1' }), await openOn(store, { priority: 'P0' })];
    const rows = await store.requests.listInbox({ who: 'ana', limit: 10 });

    const places = await Promise.all(rows.map((row) => store.requestPages.findInboxPosition('ana', row)));

    expect(rows.map(({ requestId }) => requestId)).toEqual([first.requestId, second.requestId]);
    expect(places).toEqual([{ position: 1 }, { position: 2, previous: first.requestId }]);
  });
});
