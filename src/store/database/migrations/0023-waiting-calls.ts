import type { Migration } from 'kysely';

/** Calls of coding agents that wait for a decision now. */
export const waitingCalls: Migration = {
  async up(db) {
    await db.schema
      .createTable('waiting_calls')
      .addColumn('request_id', 'text', (column) => column.notNull())
      .addColumn('session', 'text', (column) => column.notNull())
      .addColumn('waits_until', 'text', (column) => column.notNull())
      .addPrimaryKeyConstraint('waiting_calls_key', ['request_id', 'session'])
      .execute();
  },
};
