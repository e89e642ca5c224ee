import { sql, type Migration } from 'kysely';

/** What retention has removed and since when its defaults apply, and what was open in a restored backup. */
export const operations: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
    await sql`insert into retention (since) values (${new Date().toISOString()})`.execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
create table retention (since text not null primary key);
create table released_artifacts (digest text not null primary key);
alter table requests add column pruned_at text;
alter table requests add column restored_from text;
alter table runs add column pruned_at text;
alter table runs add column restored_from text;
create index requests_to_prune on requests (created_at, id) where ended = 1 and pruned_at is null;
create index runs_to_prune on runs (ended_at, id) where ended_at is not null and pruned_at is null;
create index outputs_by_artifact on outputs (artifact_digest) where artifact_digest is not null;
create index mail_decisions_by_request on mail_decisions (request_id)
`;
