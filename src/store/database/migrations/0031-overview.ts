import { SqliteAdapter, sql, type Kysely, type Migration } from 'kysely';
import type { RequestState } from '../../../policy/approval/request-state.ts';
import { toDecisionRow } from '../../../policy/call/repeated-call.ts';
import { readPages } from '../../operations/pages.ts';
import { toAmount, toSlot } from '../../overview/tallies.ts';

/** Sums and decisions for the overview, filled from the existing record, and indexes for agents and for prefixes of ids. */
export const overview: Migration = {
  async up(db: Kysely<unknown>) {
    const isSqlite = db.getExecutor().adapter instanceof SqliteAdapter;
    const statements = `${isSqlite ? SQLITE : POSTGRESQL};${BOTH}`.split(';');
    for (const statement of statements) await sql.raw(statement.trim()).execute(db);
    await tallyUsage(db);
    await listDecisions(db);
  },
};

const UNCLAIMED_CALLS = `type || '' in ('call.denied', 'call.approved') and entry_id not like '%/claimed'`;

const SQLITE = `
create index ledger_unclaimed_calls on ledger ((substr(run, 9, instr(substr(run, 9), '/') - 1)), time, entry_id)
  where ${UNCLAIMED_CALLS};
create index agent_sessions_of_agent on agent_sessions
  ((substr(id, 1, instr(id, '/') - 1)), last_call_at, allowed, denied, asked, approved);
create index agent_sessions_by_name on agent_sessions (substr(id, instr(id, '/') + 1))
`;

// A default index serves `like` only with the collation C.
const POSTGRESQL = `
create index ledger_unclaimed_calls on ledger ((split_part(run, '/', 2)), time, entry_id) where ${UNCLAIMED_CALLS};
create index agent_sessions_of_agent on agent_sessions
  ((split_part(id, '/', 1)), last_call_at, allowed, denied, asked, approved);
create index agent_sessions_by_name on agent_sessions (substr(id, strpos(id, '/') + 1) text_pattern_ops);
create index agent_sessions_by_prefix on agent_sessions (id text_pattern_ops);
create index runs_by_prefix on runs (id text_pattern_ops);
create index requests_by_prefix on requests (id text_pattern_ops)
`;

// Hooks kept only a sum of allowed calls, which counts at the session's last call.
const BOTH = `
create index agents_by_start on agents (agent, started_at, status, run);
create index ledger_session_calls on ledger (run, time, entry_id)
  where type in ('call.allowed', 'call.denied', 'call.asked', 'call.approved');
create index ledger_stage_calls on ledger (agent, time, entry_id)
  where type = 'agent.event' and body like '%"event":"call"%';
drop index ledger_by_agent;
create index ledger_by_agent on ledger (agent, position, type) where agent is not null;
create table decisions (
  request_id text not null primary key, decided_at text not null, wait_seconds bigint, subject text,
  place text not null, result text not null, approvers text not null
);
create index decisions_by_time on decisions (decided_at, wait_seconds);
create index decisions_by_call on decisions (result, subject, place, decided_at, approvers) where subject is not null;
create table tallies (
  slot text not null primary key, allowed bigint not null, asked bigint not null, denied bigint not null,
  micro_usd bigint not null, tokens bigint not null
);
insert into tallies (slot, allowed, asked, denied, micro_usd, tokens)
select substr(time, 1, 14) || case when substr(time, 15, 2) < '15' then '00' when substr(time, 15, 2) < '30' then '15'
    when substr(time, 15, 2) < '45' then '30' else '45' end || ':00.000Z',
  sum(case when type = 'call.allowed' then amount else 0 end),
  sum(case when type = 'call.asked' then amount else 0 end),
  sum(case when type = 'call.denied' then amount else 0 end), 0, 0
from (
  select time, type, 1 as amount from ledger where type in ('call.allowed', 'call.asked', 'call.denied')
  union all select time, 'call.allowed', 1 from ledger
    where type = 'agent.event' and body like '%"event":"call"%' and body like '%"verdict":"allow"%'
  union all select time, 'call.denied', 1 from ledger
    where type = 'agent.event' and body like '%"event":"call"%' and body like '%"verdict":"deny"%'
  union all select last_call_at, 'call.allowed', allowed - (
    select count(*) from ledger where run = 'session/' || agent_sessions.id and coalesce(type, '') = 'call.allowed'
  ) from agent_sessions
) as counted where amount > 0 group by 1
`;

interface Row {
  readonly id: string;
  readonly state: string;
  readonly time: string;
}

/** Counts the usage of an agent at the start of its stage. */
async function tallyUsage(db: Kysely<unknown>): Promise<void> {
  const read = async (last?: Row): Promise<Row[]> => {
    const query = sql<Row>`select id, state, started_at as time from agents
      where id > ${last?.id ?? ''} and state like '%"usage"%' order by id limit 200`;
    return (await query.execute(db)).rows;
  };
  for await (const page of readPages(read)) {
    for (const { state, time } of page) {
      const { usage } = JSON.parse(state) as { usage?: { usd?: number; tokens: number } };
      if (usage === undefined) continue;
      await sql`insert into tallies (slot, allowed, asked, denied, micro_usd, tokens)
        values (${toSlot(time)}, 0, 0, 0, ${toAmount(usage.usd, 1e6)}, ${toAmount(usage.tokens)})
        on conflict (slot) do update
        set micro_usd = tallies.micro_usd + excluded.micro_usd, tokens = tallies.tokens + excluded.tokens`.execute(db);
    }
  }
}

async function listDecisions(db: Kysely<unknown>): Promise<void> {
  const read = async (last?: Row): Promise<Row[]> => {
    const query = sql<Row>`select id, state, decided_at as time from requests
      where (decided_at, id) > (${last?.time ?? ''}, ${last?.id ?? ''}) order by decided_at, id limit 200`;
    return (await query.execute(db)).rows;
  };
  for await (const page of readPages(read)) {
    const voted = page.filter(({ state }) => state.includes('"accepted":[{'));
    const rows = voted.flatMap(({ state }) => toDecisionRow(JSON.parse(state) as RequestState) ?? []);
    if (rows.length === 0) continue;
    const values = rows.map(
      ({ requestId, decidedAt, waitSeconds, subject, place, result, approvers }) =>
        sql`(${sql.join([requestId, decidedAt, waitSeconds, subject, place, result, approvers])})`,
    );
    await sql`insert into decisions (request_id, decided_at, wait_seconds, subject, place, result, approvers)
      values ${sql.join(values)}`.execute(db);
  }
}
