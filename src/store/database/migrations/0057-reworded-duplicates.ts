import { sql, type Migration } from 'kysely';

/** Records the possible duplicates that a message warns of, and finds the MCP calls that a reworded one may repeat. */
export const rewordedDuplicates: Migration = {
  async up(db) {
    await sql`alter table mails add column duplicates text`.execute(db);
    await sql`alter table mcp_calls add column gist text`.execute(db);
    await sql`create index mcp_calls_unfinished on mcp_calls (scope)
      where answered = 0 or rejected_in is not null`.execute(db);
  },
};
