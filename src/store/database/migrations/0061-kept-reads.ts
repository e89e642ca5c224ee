import { sql, type Migration } from 'kysely';

/** What an agent has read in its open turn, and the reads on which its plans rest. */
export const keptReads: Migration = {
  async up(db) {
    await sql`create table turn_reads (
      run text not null, agent_id text not null, turn bigint not null, event_key text not null,
      time_ms bigint not null, size bigint not null, content text not null,
      primary key (run, agent_id, turn, event_key)
    )`.execute(db);
    await sql`create table read_sets (
      request_id text not null, name text not null, run text not null, content text not null,
      primary key (request_id, name)
    )`.execute(db);
    await sql`create index read_sets_by_run on read_sets (run)`.execute(db);
  },
};
