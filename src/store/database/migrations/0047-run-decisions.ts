import { sql, type Migration } from 'kysely';

/** What a run needs to pass decisions to its requests, and the people whose signalled rejection did not count. */
export const runDecisions: Migration = {
  async up(db) {
    await sql`alter table requests add column asked_at text`.execute(db);
    await sql`create table passed_decisions (
      request_id text not null, id text not null, message text not null, primary key (request_id, id)
    )`.execute(db);
    await sql`create table objections (run text not null, person text not null, primary key (run, person))`.execute(db);
  },
};
