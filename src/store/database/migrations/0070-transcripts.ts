import { sql, type Migration } from 'kysely';

export const transcripts: Migration = {
  async up(db) {
    await sql`create table transcripts (
      run text not null, position bigint not null, stage text not null, turn bigint not null, request_id text not null,
      event_key text, progress text, content text not null,
      primary key (run, position)
    )`.execute(db);
    await sql`create index transcripts_by_turn on transcripts (run, stage, turn, position)`.execute(db);
    await sql`create unique index transcripts_by_event on transcripts (run, event_key)`.execute(db);
  },
};
