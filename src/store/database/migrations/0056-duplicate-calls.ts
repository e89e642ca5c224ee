import { sql, type Migration } from 'kysely';

/** Lets a session list the calls that were answered with an earlier call's result. */
export const duplicateCalls: Migration = {
  async up(db) {
    await sql`create table duplicate_calls (
      action_id text not null, id text not null, session text not null, time text not null, primary key (action_id, id)
    )`.execute(db);
    await sql`create index duplicate_calls_of_session on duplicate_calls (session, time)`.execute(db);
  },
};
