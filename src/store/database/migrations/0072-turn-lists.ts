import { sql, type Kysely, type Migration } from 'kysely';
import { tryParseJson } from '../../../contract/json.ts';
import { countJsonBytes } from '../../../values/json-bytes.ts';
import { readPages } from '../../operations/pages.ts';

interface Row {
  readonly id: string;
  readonly state: string;
}

interface StoredStep {
  readonly step: { readonly digest: string };
  readonly sender: string;
  readonly proposalId: string;
  readonly isRepeatable: boolean;
  readonly key?: string;
}

interface StoredSpec {
  readonly stage?: { readonly plan?: { readonly exact?: boolean } };
}

interface StoredTurn {
  readonly handled: readonly string[];
  readonly recorded?: readonly StoredStep[];
  readonly overflow?: { readonly limit: string };
  readonly clearings?: readonly { readonly eventKey: string; readonly removed: readonly string[] }[];
}

const SCHEMA = [
  sql`create table turn_steps (
    agent_id text not null, arrival bigint not null, sender text not null, number bigint, digest text not null,
    identity text not null, key text, item text, is_cited bigint not null, content text not null,
    primary key (agent_id, arrival)
  )`,
  sql`create index turn_steps_by_identity on turn_steps (agent_id, identity)`,
  sql`create index turn_steps_by_key on turn_steps (agent_id, key)`,
  sql`create index turn_steps_by_number on turn_steps (agent_id, sender, number)`,
  sql`create table turn_holes (
    agent_id text not null, item text not null, content text not null, primary key (agent_id, item)
  )`,
  sql`create table turn_events (
    agent_id text not null, event_key text not null, earlier_clearings bigint not null, removed text,
    primary key (agent_id, event_key)
  )`,
];

/** Moves the list of each open turn out of its agent's record, which every event reads and writes. */
export const turnLists: Migration = {
  async up(db: Kysely<unknown>) {
    for (const statement of SCHEMA) await statement.execute(db);
    const read = async (last?: Row): Promise<Row[]> => {
      const query = sql<Row>`select id, state from agents
        where id > ${last?.id ?? ''} and state like '%"handled":["%' order by id limit 50`;
      return (await query.execute(db)).rows;
    };
    for await (const page of readPages(read)) for (const row of page) await moveList(db, row);
  },
};

async function moveList(db: Kysely<unknown>, { id, state }: Row): Promise<void> {
  const agent = tryParseJson(state) as { readonly workflowTurn?: StoredTurn; readonly spec?: StoredSpec } | undefined;
  if (agent?.workflowTurn === undefined || agent.spec?.stage?.plan?.exact !== true) return;
  const { recorded = [], overflow, clearings, ...turn } = agent.workflowTurn;
  for (const [index, step] of recorded.entries()) await insertStep(db, id, index + 1, step);

  // Nothing says which events were proposals, so each of them gets a row, and also stays in the record.
  let earlierClearings = 0;
  for (const eventKey of turn.handled) {
    const clearing = clearings?.find((each) => each.eventKey === eventKey);
    await sql`insert into turn_events (agent_id, event_key, earlier_clearings, removed)
      values (${id}, ${eventKey}, ${earlierClearings}, ${clearing ? JSON.stringify(clearing.removed) : null})`.execute(
      db,
    );
    if (clearing !== undefined) earlierClearings += 1;
  }

  const bytes = recorded.reduce((sum, { step }) => sum + countJsonBytes(step) + 1, 0);
  const workflowTurn = {
    ...turn,
    list: { steps: recorded.length, bytes, arrivals: recorded.length, events: 0 },
    // The stage's limit no longer counts steps, but a list that has refused a call must take no later one.
    overflow: overflow?.limit === 'stage' ? { ...overflow, limit: 'plan' } : overflow,
    clearings: clearings?.map(({ removed: _removed, ...clearing }) => clearing),
  };
  await sql`update agents set state = ${JSON.stringify({ ...agent, workflowTurn })} where id = ${id}`.execute(db);
}

async function insertStep(db: Kysely<unknown>, id: string, arrival: number, recorded: StoredStep): Promise<void> {
  const { step, sender, proposalId, isRepeatable, key = null } = recorded;
  const number = Number.isSafeInteger(Number(proposalId)) ? Number(proposalId) : null;
  const identity = isRepeatable ? JSON.stringify([step.digest, sender, proposalId]) : step.digest;
  await sql`insert into turn_steps (agent_id, arrival, sender, number, digest, identity, key, is_cited, content)
    values (${id}, ${arrival}, ${sender}, ${number}, ${step.digest}, ${identity}, ${key}, 0, ${JSON.stringify(recorded)})`.execute(
    db,
  );
}
