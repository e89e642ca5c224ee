import { sql, type Migration } from 'kysely';

/** The versions of rules files, and where each agent's rules come from. */
export const rules: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
create table rule_versions (version text not null primary key, text text not null);
create table rule_sources (
  owner text not null, kind text not null, file text, folder text, version text, faults text, "by" text,
  since text not null, revision bigint not null, primary key (owner, kind)
)
`;
