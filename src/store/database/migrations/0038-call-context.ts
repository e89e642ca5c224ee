import { sql, type Migration } from 'kysely';

/** The log of judged calls with their facts, and further ways to find the action of a call. */
export const callContext: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
alter table tool_calls add column edited_identity text;
alter table tool_calls add column sole_identity text;
alter table tool_calls add column grant_key text;
alter table tool_calls add column blocked_at text;
create index tool_calls_by_edit on tool_calls (edited_identity) where edited_identity is not null;
create unique index tool_calls_sole on tool_calls (sole_identity) where sole_identity is not null;
create index tool_calls_by_grant on tool_calls (grant_key) where grant_key is not null;
create table call_log (
  id text not null primary key, time text not null, agent text not null, request_id text, content text not null
);
create index call_log_by_time on call_log (time, id);
create table call_facts (
  request_id text not null, digest text not null, time text not null, content text not null,
  primary key (request_id, digest)
);
create table watched_calls (
  id text not null primary key, time text not null, agent text not null, identity text not null, call_id text not null,
  would text not null, outcome text not null, budget text, amount bigint not null
);
create index watched_calls_by_identity on watched_calls (identity, time);
create index watched_calls_by_agent on watched_calls (agent, time)
`;
