import { sql, type Migration } from 'kysely';

/** When the hooks of each laptop last contacted the server, and which version of its rules they had. */
export const laptops: Migration = {
  async up(db) {
    await sql`create table laptops (agent text not null primary key, seen_at text not null, rules_version text)`.execute(
      db,
    );
  },
};
