import { sql, type Migration } from 'kysely';

/** Indexes from which the track record of an agent is counted, without reading its runs and requests. */
export const trackRecords: Migration = {
  async up(db) {
    await sql`create index agents_record on agents (agent, run, status)`.execute(db);
    await sql`create index requests_of_actions on requests (agent, status) where workflow_id like 'action/%'`.execute(
      db,
    );
  },
};
