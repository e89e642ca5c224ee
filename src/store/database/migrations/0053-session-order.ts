import { sql, type Migration } from 'kysely';

/** Lets the calls of a session be listed, and start in order. */
export const sessionOrder: Migration = {
  async up(db) {
    await sql`alter table later_calls add column keeps_turn_until text`.execute(db);
    await sql`create index later_calls_by_session on later_calls (agent, session, id)`.execute(db);
  },
};
