import type { Migration } from 'kysely';

/** The times that a restore has lost. Earlier programs would ignore them, so they must stop. */
export const gaps: Migration = {
  async up(db) {
    await db.schema
      .createTable('gaps')
      .addColumn('id', 'text', (column) => column.primaryKey().notNull())
      .addColumn('since', 'text', (column) => column.notNull())
      .addColumn('until', 'text', (column) => column.notNull())
      .addColumn('status', 'text', (column) => column.notNull())
      .execute();
  },
};
