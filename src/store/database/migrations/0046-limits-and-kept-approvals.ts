import { sql, type Migration } from 'kysely';

/** The workers' limits, and the approvals that interrupted calls keep. */
export const limitsAndKeptApprovals: Migration = {
  async up(db) {
    await sql`alter table operator_rules add column limits text`.execute(db);
    await sql`alter table tool_calls add column kept_until text`.execute(db);
    await sql`create index tool_calls_kept on tool_calls (kept_until) where kept_until is not null`.execute(db);
  },
};
