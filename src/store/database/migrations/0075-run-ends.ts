import { SqliteAdapter, sql, type Kysely, type Migration } from 'kysely';
import { findContinuation } from '../../../policy/run/continuation.ts';
import { addContents } from '../../ledger-contents.ts';
import { toLedgerEntry } from '../../ledger.ts';
import { readPages } from '../../operations/pages.ts';
import { readStateField } from '../state-field.ts';
import type { Tables } from '../tables.ts';

const PAGE = 200;

const STATEMENTS = [
  sql`alter table runs add column has_failed bigint`,
  sql`alter table runs add column continues text`,
  sql`drop index runs_failed`,
  sql`create index runs_failed on runs (started_at, id) where has_failed = 1`,
  sql`create index runs_continuing on runs (continues, started_at) where continues is not null`,
];

/** Stores whether a run has failed, so that all counts and lists agree, and which run it continues. */
export const runEnds: Migration = {
  async up(db: Kysely<Tables>) {
    for (const statement of STATEMENTS) await statement.execute(db);
    const kind = db.getExecutor().adapter instanceof SqliteAdapter ? 'sqlite' : 'postgresql';
    const endCause = sql`case when state like '%"endCause":%' then ${readStateField(kind, ['endCause'])} end`;
    await sql`update runs set has_failed = 1 where is_dry is null
      and case status when 'completed' then has_failed_action = 1 when 'failed' then ${endCause} is null end`.execute(
      db,
    );
    await fillContinuations(db);
  },
};

/** Only a run's first ledger entry said so, and retention may have erased that. */
async function fillContinuations(db: Kysely<Tables>): Promise<void> {
  const starts = db.selectFrom('ledger').selectAll().where('type', '=', 'run.started').orderBy('position').limit(PAGE);
  const read = (last?: Tables['ledger']) => starts.where('position', '>', last?.position ?? 0).execute();
  for await (const page of readPages(read)) {
    for (const start of await addContents(db, page.map(toLedgerEntry))) {
      const earlier = findContinuation([start])?.of;
      if (earlier !== undefined) await sql`update runs set continues = ${earlier} where id = ${start.run}`.execute(db);
    }
  }
}
