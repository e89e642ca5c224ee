import { sql, type Migration } from 'kysely';

/** Leaves rows out of indexes that no query looks for there, and lets pruning read only the rows that are due. */
export const smallerIndexes: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
drop index requests_decided;
create index requests_decided on requests (decided_at, id) where decided_at is not null;
drop index requests_decided_by_status;
create index requests_decided_by_status on requests (status, decided_at, id) where decided_at is not null;
drop index tool_calls_by_call;
create index tool_calls_by_call on tool_calls (identity, call_id) where repetition <> 0;
create index call_log_to_prune on call_log (time, id) where request_id is null and content <> '';
create index watched_calls_by_time on watched_calls (time, id)
`;
