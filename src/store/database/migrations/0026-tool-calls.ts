import { sql, type Migration } from 'kysely';

/** The calls of tools, their large results, and what they took from budgets. */
export const toolCalls: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
create table tool_calls (
  id text not null primary key, identity text not null, repetition bigint not null, call_id text not null,
  ended bigint not null, due_at text
);
create index tool_calls_by_identity on tool_calls (identity, repetition);
create index tool_calls_by_call on tool_calls (identity, call_id);
create index tool_calls_open on tool_calls (identity) where ended = 0;
create table call_results (id text not null primary key, result text not null);
create table budget_uses (
  draft_id text not null primary key, agent text not null, budget text not null, amount bigint not null,
  used_at text not null
);
create index budget_uses_by_time on budget_uses (agent, budget, used_at)
`;
