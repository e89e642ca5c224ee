import { sql, type Migration } from 'kysely';

/** The calls that run later, and the digests by which reworded calls find each other. */
export const laterCalls: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
create table later_calls (
  id text not null primary key, agent text not null, session text not null, tool text not null,
  action_id text not null, content text not null, ended_as text, knows_unknown bigint not null, poller text,
  leased_until text not null, error text
);
create index later_calls_by_agent on later_calls (agent, id);
create unique index later_calls_by_action on later_calls (action_id, session);
alter table tool_calls add column gist text;
alter table tool_calls add column edited_gist text;
create index tool_calls_by_gist on tool_calls (gist) where gist is not null;
create index tool_calls_by_edited_gist on tool_calls (edited_gist) where edited_gist is not null
`;
