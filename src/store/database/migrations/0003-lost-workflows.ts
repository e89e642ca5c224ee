import { sql, type Migration } from 'kysely';

/** Stores how far the database was compared with Temporal, and what a restored database lacks. */
export const lostWorkflows: Migration = {
  async up(db) {
    await sql`create table comparisons (
  namespace text not null,
  compared_until text not null,
  constraint comparisons_key primary key (namespace)
)`.execute(db);
    await sql`create table lost_workflows (
  id text not null,
  run_id text not null,
  type text not null,
  closed_at text not null,
  accepted_at text,
  constraint lost_workflows_key primary key (id)
)`.execute(db);
  },
};
