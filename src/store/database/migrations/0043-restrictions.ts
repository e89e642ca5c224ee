import { sql, type Migration } from 'kysely';

/** The last restriction of each subject, of which Temporal gets a copy. */
export const restrictions: Migration = {
  async up(db) {
    await sql`create table restrictions (
      subject text not null primary key, changed_at text not null, restriction text not null, is_copied bigint not null
    )`.execute(db);
    await sql`create index restrictions_uncopied on restrictions (changed_at) where is_copied = 0`.execute(db);
  },
};
