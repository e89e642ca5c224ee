import { sql } from 'kysely';
import type { RequestState } from '../../../src/policy/approval/request-state.ts';
import { findGrant, listKeyRows, readGrants } from '../../../src/store/approval/request-keys.ts';
import type { Database } from '../../../src/store/database/database.ts';

type Mutable<T> = T extends object
  ? string extends keyof T
    ? Record<string, unknown>
    : { -readonly [Key in keyof T]-?: Mutable<NonNullable<T[Key]>> }
  : T;

/** A stored request whose fields can all be overwritten. */
export type Forged = Mutable<RequestState>;

const TABLES = ['requests', 'request_keys', 'rule_versions', 'mandates', 'ledger_contents', 'call_facts'] as const;

/** Changes a stored request and rebuilds its index, as someone would who knows the schema. */
export function forgeRequest(database: Database, id: string, change: (state: Forged) => unknown): Promise<void> {
  return database.write(async (tx) => {
    const row = await tx.selectFrom('requests').select('state').where('id', '=', id).executeTakeFirstOrThrow();
    const state = JSON.parse(row.state) as RequestState;
    change(state as Forged);
    const columns = { state: JSON.stringify(state), createdAt: new Date(state.createdAtMs).toISOString() };
    await tx.updateTable('requests').set(columns).where('id', '=', id).execute();
    await tx.deleteFrom('request_keys').where('requestId', '=', id).execute();
    const keys = listKeyRows(state, findGrant(state, await readGrants(tx, [state])));
    for (const key of keys)
      await tx
        .insertInto('request_keys')
        .values({ ...key, requestId: id })
        .execute();
  });
}

/** Saves the tables that the report reads, and returns a function that puts them back. */
export async function saveReportTables(database: Database): Promise<() => Promise<void>> {
  for (const table of TABLES)
    await database.write((tx) => sql.raw(`create table saved_${table} as select * from ${table}`).execute(tx));
  return () =>
    database.write(async (tx) => {
      for (const table of TABLES) {
        await sql.raw(`delete from ${table}`).execute(tx);
        await sql.raw(`insert into ${table} select * from saved_${table}`).execute(tx);
      }
    });
}
