import { sql, type RawBuilder } from 'kysely';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { Database } from '../database/database.ts';

/** From `from` (ISO 8601, UTC) until before `to`. */
export interface Period {
  readonly from: string;
  readonly to: string;
}

/** An action of an agent. `at` is the time of its execution, or of its proposal if it was not executed. */
export interface AgentAction {
  readonly at: string;
  readonly state: RequestState;
}

export interface AgentTotals {
  /** Runs in which the agent has started. */
  readonly runs: number;
  /** The number of actions by their current status. */
  readonly actions: Readonly<Partial<Record<DraftStatus, number>>>;
}

export function createAgentActionQueries(database: Database) {
  return {
    /** Lists the actions of an agent in a period, the latest first. */
    async listActions({
      agent,
      period,
      limit,
      after = { at: period.to, requestId: '' },
    }: {
      agent: string;
      period: Period;
      limit: number;
      /** The last action of the previous page. */
      after?: { at: string; requestId: string } | undefined;
    }): Promise<AgentAction[]> {
      const { rows } = await database.read((db) =>
        sql<{ at: string; state: string }>`
          select acted.at, requests.state from (
            select * from (${selectActionsInPeriod(agent, { ...period, to: after.at })}) as acted
            where (acted.at, acted.id) < (${after.at}, ${after.requestId})
            order by acted.at desc, acted.id desc limit ${limit}
          ) as acted join requests on requests.id = acted.id
          order by acted.at desc, acted.id desc`.execute(db),
      );
      return rows.map(({ at, state }) => ({ at, state: JSON.parse(state) as RequestState }));
    },

    countActivity: ({ agent, period }: { agent: string; period: Period }): Promise<AgentTotals> =>
      database.read(async (db) => {
        const { from, to } = period;
        // Most actions are proposed and executed in the same period, and an index has their status.
        const proposed = sql`select status from requests
          where agent = ${agent} and created_at >= ${from} and created_at < ${to} and workflow_id like 'action/%'
          and id not in (select draft_id from effect_claims where agent = ${agent} and claimed_at >= ${to}
            and exists (select 1 from requests where id = draft_id and created_at < ${to}))`;
        const earlier = sql`select status from effect_claims cross join requests
          where effect_claims.agent = ${agent} and claimed_at >= ${from} and claimed_at < ${to}
          and requests.id = draft_id and created_at < ${from}
          and exists (select 1 from requests where agent = ${agent} and created_at < ${from})`;
        const { rows } = await sql<{ status: DraftStatus; count: number | string }>`
          select status, count(*) as count
          from (${proposed} union all ${earlier}) as acted group by status`.execute(db);
        // With `count(distinct run)`, PostgreSQL would sort all rows.
        const started = db
          .selectFrom('agents')
          .select('run')
          .distinct()
          .where('agent', '=', agent)
          .where('startedAt', '>=', from)
          .where('startedAt', '<', to);
        const { runs } = await db
          .selectFrom(started.as('started'))
          .select(({ fn }) => fn.countAll().as('runs'))
          .executeTakeFirstOrThrow();
        return {
          runs: Number(runs),
          actions: Object.fromEntries(rows.map(({ status, count }) => [status, Number(count)])),
        };
      }),
  };
}

/** Selects `id` and `at` of the actions in a period, including its end. */
export function selectActionsInPeriod(agent: string, { from, to }: Period): RawBuilder<unknown> {
  return sql`
    select draft_id as id, claimed_at as at from effect_claims
      where agent = ${agent} and claimed_at >= ${from} and claimed_at <= ${to}
    union all
    select id, created_at from requests
      where agent = ${agent} and created_at >= ${from} and created_at <= ${to} and workflow_id like 'action/%'
      and not exists (select 1 from effect_claims where draft_id = requests.id)`;
}
