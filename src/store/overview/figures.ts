import { sql } from 'kysely';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { Period } from '../agent/actions.ts';
import type { Database } from '../database/database.ts';
import { HAS_FAILED } from '../run/run-failures.ts';
import { listHabits, type Habit, type HabitsQuery } from './decisions.ts';
import { createRuleFigures } from './rule-figures.ts';
import type { Tally } from './tallies.ts';

/** What happened in a period. */
export interface Figures extends Readonly<Tally> {
  /** The runs that started in it, without dry runs. */
  readonly runs: number;
  readonly dryRuns: number;
  /** Those that are listed as failed now. */
  readonly failed: number;
  /** Those that have completed, and aren't listed as failed. */
  readonly completed: number;
  /** The actions that Mandate executed, by the time of their outcome. Agents execute their tool calls themselves. */
  readonly actionsDone: number;
  readonly actionsFailed: number;
  /** Those that started in it, and are still running or have an unknown outcome. */
  readonly actionsOpen: number;
  /** The seconds from each request to its decision by votes. */
  readonly waits: readonly number[];
}

/** What the overview has a chart of. */
export type Measure = 'actions' | 'runs' | 'allowed' | 'asked' | 'denied' | 'waits' | 'usage';

// The rows that give a measure some data.
const SOURCES: Readonly<Record<Exclude<Measure, 'actions'>, string>> = {
  runs: 'runs where is_dry is null',
  allowed: 'tallies where allowed > 0',
  asked: 'tallies where asked > 0',
  denied: 'tallies where denied > 0',
  waits: 'decisions where wait_seconds is not null',
  usage: 'tallies where micro_usd > 0 or tokens > 0',
};

// With the index of dry runs, the count needs no row of the table.
const IS_REAL_RUN = sql`id not in (select id from runs where is_dry = 1)`;

// PostgreSQL returns sums as text.
type Row = Record<Exclude<keyof Figures, 'waits'> | 'completedAsFailed', number | string | null> & {
  readonly waits: string | null;
};

export function createOverviewQueries(database: Database) {
  const waits = sql.raw(
    database.kind === 'sqlite' ? 'group_concat(wait_seconds)' : `string_agg(wait_seconds::text, ',')`,
  );
  return {
    ...createRuleFigures(database),

    /** Returns the figures of each period. Periods must begin and end at a quarter of an hour. */
    async readFigures(periods: readonly Period[]): Promise<Figures[]> {
      const kinds = await listActionKinds(database);
      // With the kinds named, the index of kinds and times leads straight to the period.
      const isAction = kinds.length === 0 ? sql`1 = 0` : sql`kind in (${sql.join(kinds)})`;
      const figures: Figures[] = [];
      for (const { from, to } of periods) {
        const { rows } = await database.read((db) =>
          sql<Row>`
            select * from
              (select sum(allowed) as allowed, sum(asked) as asked, sum(denied) as denied, sum(micro_usd) as micro_usd,
                sum(tokens) as tokens, sum(priced_tokens) as priced_tokens
                from tallies where slot >= ${from} and slot < ${to}) as sums,
              (select count(*) filter (where ${IS_REAL_RUN}) as runs, count(*) filter (where not ${IS_REAL_RUN}) as dry_runs,
                count(*) filter (where status = 'completed' and ${IS_REAL_RUN}) as completed
                from runs where started_at >= ${from} and started_at < ${to}) as started,
              (select count(*) as failed, count(*) filter (where status = 'completed') as completed_as_failed
                from runs where ${HAS_FAILED} and started_at >= ${from} and started_at < ${to}) as failures,
              (select count(*) filter (where outcome = 'completed') as actions_done,
                count(*) filter (where outcome = 'completed_with_error') as actions_failed
                from effect_claims where ${isAction} and settled_at >= ${from} and settled_at < ${to}) as executed,
              (select count(*) as actions_open from effect_claims
                where settled_at is null and claimed_at >= ${from} and claimed_at < ${to} and ${isAction}) as unsettled,
              (select ${waits} as waits from decisions where decided_at >= ${from} and decided_at < ${to}) as decided
          `.execute(db),
        );
        figures.push(...rows.map(toFigures));
      }
      return figures;
    },

    /** Returns the measures that have ever had data. */
    async listMeasures(): Promise<Measure[]> {
      const probes = Object.entries(SOURCES).map(
        ([name, source]) => sql`select ${sql.lit(name)} as name where exists (select 1 from ${sql.raw(source)})`,
      );
      const { rows } = await database.read((db) =>
        sql<{ name: Measure }>`${sql.join(probes, sql` union all `)}`.execute(db),
      );
      const names = rows.map(({ name }) => name);
      return (await listActionKinds(database)).length === 0 ? names : ['actions', ...names];
    },

    /** Returns whether any agent, run or request was ever recorded. */
    async hasRecord(): Promise<boolean> {
      const tables = ['runs', 'requests', 'agent_sessions', 'tallies'];
      const found = sql.join(
        tables.map((table) => sql`exists (select 1 from ${sql.table(table)})`),
        sql` or `,
      );
      return (await database.read((db) => sql`select 1 where ${found}`.execute(db))).rows.length > 0;
    },

    listHabits: (query: HabitsQuery): Promise<Habit[]> => listHabits(database, query),
  };
}

/** Reads one entry of the index for each kind. `distinct` would read one for every call. */
async function listActionKinds(database: Database): Promise<string[]> {
  const { rows } = await database.read((db) =>
    sql<{ kind: string }>`
      with recursive kinds (kind) as (
        select min(kind) from effect_claims
        union all
        select (select min(kind) from effect_claims where kind > kinds.kind) from kinds where kinds.kind is not null
      )
      select kind from kinds where kind <> ${TOOL_CALL}`.execute(db),
  );
  return rows.map(({ kind }) => kind);
}

function toFigures(row: Row): Figures {
  return {
    allowed: Number(row.allowed),
    asked: Number(row.asked),
    denied: Number(row.denied),
    microUsd: Number(row.microUsd),
    tokens: Number(row.tokens),
    pricedTokens: Number(row.pricedTokens),
    runs: Number(row.runs),
    dryRuns: Number(row.dryRuns),
    completed: Number(row.completed) - Number(row.completedAsFailed),
    failed: Number(row.failed),
    actionsDone: Number(row.actionsDone),
    actionsFailed: Number(row.actionsFailed),
    actionsOpen: Number(row.actionsOpen),
    waits: JSON.parse(`[${row.waits ?? ''}]`) as number[],
  };
}
