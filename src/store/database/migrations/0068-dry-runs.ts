import { sql, type Migration } from 'kysely';

const STATEMENTS = [
  sql`alter table runs add column is_dry bigint`,
  sql`create index runs_dry on runs (id) where is_dry = 1`,
  sql`alter table runs rename column last_call to call_id`,
  sql`alter table agents rename column last_change to change_id`,
];

/**
 * Marks dry runs, which an earlier worker would take for real ones. A worker only checks the schema when it starts, so
 * two columns get new names, without which one that is still running can't change any run or agent. Its activities fail,
 * and Temporal retries them until a current worker takes them. It can still record the outcome of an action.
 */
export const dryRuns: Migration = {
  async up(db) {
    for (const statement of STATEMENTS) await statement.execute(db);
  },
};
