import { sql, type Migration } from 'kysely';

/** Lets the calls of a session be listed, and start in order. */
export const sessionOrder: Migration = {
  async up(db) {
    await sql`alter table later_calls add column keeps_turn_until text`.execute(db);
    await sql`create index later_calls_by_session on later_calls (agent, session, id)`.execute(db);
    await sql`alter table tool_calls add column is_shared bigint`.execute(db);
    await sql`create index tool_calls_shared on tool_calls (id) where is_shared = 1 and ended = 0`.execute(db);
  },
};
