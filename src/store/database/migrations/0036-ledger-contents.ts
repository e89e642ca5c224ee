import { sql, type Migration } from 'kysely';

/** The parts of ledger entries that retention erases. */
export const ledgerContents: Migration = {
  async up(db) {
    for (const statement of STATEMENTS.split(';')) await sql.raw(statement.trim()).execute(db);
  },
};

// Valid in SQLite and PostgreSQL.
const STATEMENTS = `
create table ledger_contents (
  position bigint not null primary key, request_id text, time text not null, content text not null
);
create index ledger_contents_by_request on ledger_contents (request_id);
create index ledger_contents_by_time on ledger_contents (time, position)
`;
