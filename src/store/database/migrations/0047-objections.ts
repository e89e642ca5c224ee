import { sql, type Migration } from 'kysely';

/** The people whose signalled rejection did not count. */
export const objections: Migration = {
  async up(db) {
    await sql`create table objections (run text not null, person text not null, primary key (run, person))`.execute(db);
  },
};
