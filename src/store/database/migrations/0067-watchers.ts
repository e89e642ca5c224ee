import { SqliteAdapter, sql, type Kysely, type Migration } from 'kysely';
import { tryParseJson } from '../../../contract/json.ts';
import type { RunInput } from '../../../contract/run/run.ts';
import type { RequestState } from '../../../policy/approval/request-state.ts';
import type { RunRecord } from '../../../policy/run/record.ts';
import { listAskedWatchers, listRequestWatchers, listRunWatchers } from '../../../policy/visibility.ts';
import { readPages } from '../../operations/pages.ts';
import { copyOpenWatchers, inheritWatchers } from '../../watchers.ts';
import type { Tables } from '../tables.ts';

const PAGE = 200;
// Keeps a statement within SQLite's limit of parameters.
const ROWS_AT_ONCE = 1_000;

/** Says who may see each run and request, including the existing ones. */
export const watchers: Migration = {
  async up(db: Kysely<Tables>) {
    const storage = sql.raw(db.getExecutor().adapter instanceof SqliteAdapter ? 'without rowid' : '');
    await sql`create table run_watchers (
      run text not null, who text not null, via text not null, started_at text not null, primary key (run, who, via)
    ) ${storage}`.execute(db);
    await sql`create table request_watchers (
      workflow_id text not null, who text not null, via text not null, primary key (workflow_id, who, via)
    ) ${storage}`.execute(db);
    await sql`create table open_watchers (
      request_id text not null, who text not null, via text not null, primary key (request_id, who, via)
    ) ${storage}`.execute(db);
    await fillFromRuns(db);
    await fillFromRequests(db);
    await fillFromEarlierRuns(db);
    await copyOpenWatchers(sql`true`).execute(db);
    await sql`create index open_watchers_by_who on open_watchers (who, via, request_id)`.execute(db);
    await sql`create index run_watchers_by_time on run_watchers (who, started_at, run, via)`.execute(db);
  },
};

type RunRow = Pick<Tables['runs'], 'id' | 'request' | 'state' | 'startedAt'>;

async function fillFromRuns(db: Kysely<Tables>): Promise<void> {
  const runs = db.selectFrom('runs').select(['id', 'request', 'state', 'startedAt']).orderBy('id').limit(PAGE);
  for await (const page of readPages((last?: RunRow) => runs.where('id', '>', last?.id ?? '').execute())) {
    const rows = page.flatMap(({ id: run, request, state, startedAt }) =>
      skipDamaged(() => {
        const record = { ...(JSON.parse(state) as RunRecord), request: JSON.parse(request) as RunInput };
        return listRunWatchers(record).map((watcher) => ({ ...watcher, run, startedAt }));
      }),
    );
    await insertRows(db, 'run_watchers', rows);
  }
}

interface RequestRow extends Pick<Tables['requests'], 'id' | 'workflowId' | 'state'> {
  readonly run: string | null;
  readonly startedAt: string | null;
}

async function fillFromRequests(db: Kysely<Tables>): Promise<void> {
  // Most rows are allowed calls and steps of plans, which have no watchers of their own.
  const read = async (last?: RequestRow): Promise<RequestRow[]> => {
    const query = sql<RequestRow>`select requests.id, requests.workflow_id, requests.state, runs.id as run, runs.started_at
      from requests left join runs on runs.id = requests.run
      where requests.id > ${last?.id ?? ''}
        and (summary is not null or (runs.id is null and requests.run not like 'session/%'))
      order by requests.id limit ${PAGE}`;
    return (await query.execute(db)).rows;
  };
  for await (const page of readPages(read)) {
    const ofRequests: Tables['request_watchers'][] = [];
    const ofRuns: Tables['run_watchers'][] = [];
    for (const { workflowId, run, startedAt, ...row } of page) {
      const state = tryParseJson(row.state) as RequestState;
      ofRequests.push(...skipDamaged(() => listRequestWatchers(state)).map((each) => ({ ...each, workflowId })));
      if (run === null || startedAt === null) continue;
      ofRuns.push(...skipDamaged(() => listAskedWatchers(state)).map((each) => ({ ...each, run, startedAt })));
    }
    await insertRows(db, 'request_watchers', ofRequests);
    await insertRows(db, 'run_watchers', ofRuns);
  }
}

async function fillFromEarlierRuns(db: Kysely<Tables>): Promise<void> {
  const { rows } = await sql<{ run: string; body: string }>`select run, body from ledger
    where type = 'run.started' and body like '%"continues":{%' order by position`.execute(db);
  for (const { run, body } of rows) {
    const earlier = (tryParseJson(body) as { continues?: { of?: unknown } } | undefined)?.continues?.of;
    if (typeof earlier === 'string') await inheritWatchers(db, run, earlier);
  }
}

async function insertRows<Table extends 'run_watchers' | 'request_watchers'>(
  db: Kysely<Tables>,
  table: Table,
  rows: Tables[Table][],
): Promise<void> {
  while (rows.length > 0) {
    await db
      .insertInto(table as 'run_watchers')
      .values(rows.splice(0, ROWS_AT_ONCE) as Tables['run_watchers'][])
      .onConflict((conflict) => conflict.doNothing())
      .execute();
  }
}

/** A damaged row must not stop the upgrade. Operators still see it, and `ledger verify` reports it. */
function skipDamaged<Row>(list: () => Row[]): Row[] {
  try {
    return list();
  } catch {
    return [];
  }
}
