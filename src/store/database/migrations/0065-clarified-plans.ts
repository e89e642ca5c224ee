import { sql, type Migration } from 'kysely';

/** Each claim reads its run's new instructions, which would otherwise take longer with every step of a plan. */
export const clarifiedPlans: Migration = {
  async up(db) {
    await sql`create index ledger_clarified_plans on ledger (run, position) where type || '' = 'plan.clarified'`.execute(
      db,
    );
  },
};
