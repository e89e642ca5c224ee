import { sql, type Migration } from 'kysely';

const OPEN = '9999';

const STATEMENTS = [
  sql`create table action_digests (
    request_id text not null, digest text not null, inputs text, until text not null,
    primary key (request_id, digest)
  )`,
  sql`create index action_digests_by_digest on action_digests (digest, until)`,
  sql`create table listed_steps (
    agent_id text not null, action_id text not null, digest text not null, inputs text,
    primary key (agent_id, action_id, digest)
  )`,
  sql`create index listed_steps_by_digest on listed_steps (digest)`,
  sql`insert into action_digests (request_id, digest, until)
    select draft_id, digest, settled_at from effect_claims where outcome = 'completed' and kind != 'tool_call'`,
];

interface StoredState {
  readonly draft?: { readonly digests?: readonly string[]; readonly call?: unknown; readonly key?: string };
}

/** Finds the actions and the steps of plans that are identical to another, in any run. */
export const actionDigests: Migration = {
  async up(db) {
    for (const statement of STATEMENTS) await statement.execute(db);
    const open = await sql<{ id: string; state: string }>`select id, state from requests where ended = 0`.execute(db);
    for (const { id, state } of open.rows) {
      const { draft } = JSON.parse(state) as StoredState;
      const digest = (draft?.call ?? draft?.key) === undefined ? draft?.digests?.at(-1) : undefined;
      if (digest === undefined) continue;
      await sql`insert into action_digests (request_id, digest, until) values (${id}, ${digest}, ${OPEN})
        on conflict do nothing`.execute(db);
    }
  },
};
