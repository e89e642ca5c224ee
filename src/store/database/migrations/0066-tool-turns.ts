import { sql, type Migration } from 'kysely';

export const toolTurns: Migration = {
  async up(db) {
    await sql`create table tool_turns (id text not null primary key, holder text not null, until text not null)`.execute(
      db,
    );
  },
};
