import { sql } from 'kysely';
import type { Period } from '../agent/actions.ts';
import type { Database } from '../database/database.ts';
import { listHabits, type Habit, type HabitsQuery } from './decisions.ts';
import { createRuleFigures } from './rule-figures.ts';
import type { Tally } from './tallies.ts';

/** What happened in a period. */
export interface Figures extends Readonly<Tally> {
  /** The runs that started in it, by their current status. */
  readonly completed: number;
  readonly failed: number;
  readonly runs: number;
  /** The seconds from each request to its decision by votes. */
  readonly waits: readonly number[];
}

// PostgreSQL returns sums as text.
type Row = Record<Exclude<keyof Figures, 'waits'>, number | string | null> & { readonly waits: string | null };

export function createOverviewQueries(database: Database) {
  const waits = sql.raw(
    database.kind === 'sqlite' ? 'group_concat(wait_seconds)' : `string_agg(wait_seconds::text, ',')`,
  );
  return {
    ...createRuleFigures(database),

    /** Returns the figures of each period. Periods must begin and end at a quarter of an hour. */
    async readFigures(periods: readonly Period[]): Promise<Figures[]> {
      const figures: Figures[] = [];
      for (const { from, to } of periods) {
        const { rows } = await database.read((db) =>
          sql<Row>`
            select * from
              (select sum(allowed) as allowed, sum(asked) as asked, sum(denied) as denied, sum(micro_usd) as micro_usd,
                sum(tokens) as tokens from tallies where slot >= ${from} and slot < ${to}) as sums,
              (select count(*) as runs, count(*) filter (where status = 'completed') as completed,
                count(*) filter (where status = 'failed') as failed
                from runs where started_at >= ${from} and started_at < ${to}) as started,
              (select ${waits} as waits from decisions where decided_at >= ${from} and decided_at < ${to}) as decided
          `.execute(db),
        );
        figures.push(...rows.map(toFigures));
      }
      return figures;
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

function toFigures(row: Row): Figures {
  return {
    allowed: Number(row.allowed),
    asked: Number(row.asked),
    denied: Number(row.denied),
    microUsd: Number(row.microUsd),
    tokens: Number(row.tokens),
    runs: Number(row.runs),
    completed: Number(row.completed),
    failed: Number(row.failed),
    waits: JSON.parse(`[${row.waits ?? ''}]`) as number[],
  };
}
