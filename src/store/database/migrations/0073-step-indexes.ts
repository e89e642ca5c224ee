import { sql, type Migration } from 'kysely';

const INDEXES = [
  sql`create index proposals_by_digest on proposals (agent_id, digest)`,
  sql`create index proposals_with_duplicates on proposals (agent_id) where answer like '%"duplicateOf":["%'`,
  sql`create index requests_of_asked_actions on requests (run) where summary is not null and workflow_id like 'action/%'`,
];

/** Each step looks for identical actions and for its duplicates, which would otherwise search all earlier steps. */
export const stepIndexes: Migration = {
  async up(db) {
    for (const index of INDEXES) await index.execute(db);
  },
};
