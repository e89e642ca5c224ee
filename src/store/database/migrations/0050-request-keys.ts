import { SqliteAdapter, sql, type Kysely, type Migration } from 'kysely';
import type { RequestState } from '../../../policy/approval/request-state.ts';
import { findGrant, listKeyRows, readGrants } from '../../approval/request-keys.ts';
import { readPages } from '../../operations/pages.ts';
import type { Tables } from '../tables.ts';

/** The index of the table of requests, filled from the existing requests. */
export const requestKeys: Migration = {
  async up(db: Kysely<Tables>) {
    const isSqlite = db.getExecutor().adapter instanceof SqliteAdapter;
    // Keys with one prefix must follow each other, and the collations of languages skip the slash.
    const [collation, storage] = isSqlite ? ['', 'without rowid'] : ['collate "C"', ''];
    await sql`create table request_keys (
      request_id text not null, key text ${sql.raw(collation)} not null, time text not null, is_open bigint not null,
      primary key (request_id, key)
    ) ${sql.raw(storage)}`.execute(db);
    await fillKeys(db);
    await sql`create index request_keys_by_time on request_keys (key, time, request_id, is_open)`.execute(db);
    await sql`drop index requests_decided_by_status`.execute(db);
  },
};

interface Row {
  readonly id: string;
  readonly state: string;
}

// Keeps a statement within SQLite's limit of parameters.
const ROWS_AT_ONCE = 1_000;

async function fillKeys(db: Kysely<Tables>): Promise<void> {
  const read = async (last?: Row): Promise<Row[]> => {
    const query = sql<Row>`select id, state from requests
      where id > ${last?.id ?? ''} and (summary is not null or state like '%"mandate":"%') order by id limit 200`;
    return (await query.execute(db)).rows;
  };
  for await (const page of readPages(read)) {
    const states = page.map(({ state }) => JSON.parse(state) as RequestState);
    const grants = await readGrants(db, states);
    const rows = states.flatMap((state) => listKeyRows(state, findGrant(state, grants)));
    while (rows.length > 0) await db.insertInto('request_keys').values(rows.splice(0, ROWS_AT_ONCE)).execute();
  }
}
