import { sql, type Migration } from 'kysely';

/** Lets reports list allowed calls by time. Only a request that had approvers has a summary. */
export const allowedRequests: Migration = {
  async up(db) {
    await sql`create index requests_unasked on requests (created_at, id) where summary is null`.execute(db);
  },
};
