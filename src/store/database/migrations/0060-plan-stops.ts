import { sql, type Migration } from 'kysely';

/** Lets a search of the ledger find the stops of plans without reading every event of an agent. */
export const planStops: Migration = {
  async up(db) {
    await sql`create index ledger_plan_stops on ledger (position)
      where type || '' = 'agent.event' and body like '%"event":"plan_stopped"%'`.execute(db);
  },
};
