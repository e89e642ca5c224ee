import { sql, type Migration } from 'kysely';

/** The calls of MCP clients, which were files in the data folder before, and the facts that approvers saw. */
export const mcpCalls: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
create table mcp_calls (
  id text not null primary key, scope text not null, digest text not null, identity text not null,
  message text not null, answered bigint not null, rejected_in text, changed_at text not null, details text not null
);
create index mcp_calls_by_digest on mcp_calls (digest);
create index mcp_calls_by_identity on mcp_calls (identity);
alter table call_facts add column seen_by text
`;
