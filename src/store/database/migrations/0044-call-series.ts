import { sql, type Migration } from 'kysely';

/** Finds the calls of one tool for one customer, or in one session. */
export const callSeries: Migration = {
  async up(db) {
    await sql`alter table call_log add column series text`.execute(db);
    await sql`create index call_log_by_series on call_log (series, time) where series is not null`.execute(db);
  },
};
