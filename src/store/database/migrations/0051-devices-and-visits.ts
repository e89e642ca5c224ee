import { sql, type Migration } from 'kysely';

/** How long a session's device is remembered, and when each person last looked at the page. */
export const devicesAndVisits: Migration = {
  async up(db) {
    await sql`alter table sessions add column remembered_seconds bigint`.execute(db);
    await sql`create table visits (
      person text not null primary key, started_at text not null, seen_at text not null,
      previous_started_at text, previous_seen_at text
    )`.execute(db);
  },
};
