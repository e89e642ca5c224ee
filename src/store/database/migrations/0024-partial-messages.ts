import type { Migration } from 'kysely';

/** Marks messages that do not show their whole request, so that their codes cannot approve. */
export const partialMessages: Migration = {
  async up(db) {
    await db.schema.alterTable('mails').addColumn('hidden', 'text').execute();
  },
};
