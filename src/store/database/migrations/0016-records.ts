import { SqliteAdapter, sql, type Migration } from 'kysely';

/**
 * Adds the columns and indexes that the pages about runs, agents and the ledger search by. The database derives
 * `asking_about` from an agent's state, so that the column is right for old rows and for rows written by the release
 * before.
 */
export const records: Migration = {
  async up(db) {
    const isSqlite = db.getExecutor().adapter instanceof SqliteAdapter;
    const statements = [`alter table agents add column ${isSqlite ? SQLITE : POSTGRESQL}`, ...INDEXES.split(';')];
    for (const statement of statements) await sql.raw(statement.trim()).execute(db);
  },
};

const SQLITE = `asking_about text generated always as (json_extract(state, '$.asking.about'))`;

// PostgreSQL reads no JSON with an escaped NUL or half a surrogate pair, and agents write both. The value has no escapes.
const POSTGRESQL = String.raw`asking_about text generated always as
  (regexp_replace(state, '\\(u....|.)', '?', 'g')::json #>> '{asking,about}') stored`;

// Valid in SQLite and PostgreSQL. The two that are dropped are the beginning of a longer one.
const INDEXES = `
drop index runs_by_start;
create index runs_listed on runs (started_at, id, pipeline, status, ended_at);
create index runs_failed on runs (started_at, id) where status = 'failed';
drop index requests_by_agent;
create index requests_of_agent on requests (agent, created_at, id, workflow_id, status);
create index effect_claims_of_agent on effect_claims (agent, claimed_at, draft_id);
create index ledger_by_time on ledger (time, position)
`;
