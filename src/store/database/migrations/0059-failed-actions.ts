import { sql, type Migration } from 'kysely';

// Earlier runs have no warnings about their actions, so any failure counts for them.
const STATEMENTS = [
  sql`alter table runs add column has_failed_action bigint`,
  sql`update runs set has_failed_action = 1 where status = 'completed'
    and id in (select run from requests where status in ('completed_with_error', 'terminal_unrecoverable'))`,
  sql`drop index runs_listed`,
  sql`create index runs_listed on runs (started_at, id, pipeline, status, ended_at, has_failed_action)`,
  sql`drop index runs_failed`,
  sql`create index runs_failed on runs (started_at, id) where status = 'failed' or has_failed_action = 1`,
];

/** Lets the list of failed runs include those that completed with a failed action. */
export const failedActions: Migration = {
  async up(db) {
    for (const statement of STATEMENTS) await statement.execute(db);
  },
};
