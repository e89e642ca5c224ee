import { sql, type RawBuilder } from 'kysely';
import type { ListedRuns, RunFilter, RunsQuery } from '../../contract/read-activities.ts';
import type { StageUsage } from '../../contract/run/evidence.ts';
import type { RunState } from '../../contract/run/run.ts';
import type { RunName } from '../../policy/display-names.ts';
import type { Database } from '../database/database.ts';
import { HAS_FAILED } from './run-failures.ts';
import { readRunNames } from './run-names.ts';
import { sqlRunIsFound } from './run-search.ts';
import { readPlanningAgents, type PlanningAgent } from './run-plans.ts';
import { readRunStates, selectRuns, toRunStates } from './run-rows.ts';
import { readRunUsage } from './run-usage.ts';
import { sqlHasWaits } from './run-waits.ts';
import { sqlCountWatchedRuns, sqlIsOnWatchedPage, sqlIsWatched } from './watched-runs.ts';

export type RunCounts = Readonly<Record<RunFilter | 'all', number>>;

// Literal conditions, because databases do not use a partial index for parameters.
const AT_WORK = sql<boolean>`runs.ended_at is null`;
// A dry run needs nobody's attention, so only the whole list has it.
const IS_REAL = sql<boolean>`runs.is_dry is null`;
// A run that is ending has a pause too, and the pause `runs` lasts as long as a global stop.
const IS_PAUSED = sql<boolean>`exists (select 1 from pauses where pauses.what in ('run/' || runs.id, 'runs'))`;

/** The same conditions give a run's state its `waits`, `pause` and `standstill`, without which it's running. */
function createFilters({ kind }: Database): Readonly<Record<RunFilter, RawBuilder<boolean>>> {
  const isHeldUp = sql`(${IS_PAUSED} or ${sqlHasWaits(kind)})`;
  return {
    running: sql`${AT_WORK} and ${IS_REAL} and not ${isHeldUp}`,
    waiting: sql`${AT_WORK} and ${IS_REAL} and ${isHeldUp}`,
    failed: HAS_FAILED,
  };
}

export function createRunStateQueries(database: Database) {
  const filters = createFilters(database);
  // Whoever sees a run sees all of it, so a list only has to choose its runs.
  const { visibility, unfiltered = database } = database.filter ?? {};
  const isVisible = visibility === undefined ? ALL : sqlIsWatched(visibility);
  return {
    /** Lists runs, the newest first. */
    listRuns: ({ limit, after, only, ...search }: RunsQuery): Promise<RunState[]> =>
      unfiltered.read(async (db) => {
        let query = selectRuns(db);
        const isFound = sqlRunIsFound(search);
        const isWholeList = (only ?? isFound) === undefined;
        if (visibility !== undefined)
          query = query.where(isWholeList ? sqlIsOnWatchedPage(visibility, { limit, after }) : isVisible);
        if (only !== undefined) query = query.where(filters[only]);
        if (isFound !== undefined) query = query.where(isFound);
        if (after !== undefined)
          query = query.where((eb) =>
            eb(eb.refTuple('runs.startedAt', 'runs.id'), '<', eb.tuple(after.startedAt, after.runId)),
          );
        const rows = await query.orderBy('runs.startedAt', 'desc').orderBy('runs.id', 'desc').limit(limit).execute();
        return toRunStates(database.kind, db, rows);
      }),

    async hasAny(): Promise<boolean> {
      const isAny = visibility === undefined ? ALL : sqlIsOnWatchedPage(visibility, { limit: 1 });
      const { rows } = await unfiltered.read((db) => sql`select 1 from runs where ${isAny} limit 1`.execute(db));
      return rows.length > 0;
    },

    /** Counts the runs that a search finds, by filter. */
    async countRunsByFilter(search: ListedRuns): Promise<RunCounts> {
      const isFound = sqlRunIsFound(search);
      const ofOpen = sql`count(*) filter (where ${filters.running}) as running,
        count(*) filter (where ${filters.waiting}) as waiting`;
      const all = visibility === undefined ? sql`(select count(*) from runs)` : sqlCountWatchedRuns(visibility);
      // Without a search, indexes have the few runs of each filter.
      const query =
        isFound === undefined
          ? sql<RunCounts>`select ${all} as "all", ${ofOpen},
              (select count(*) from runs where ${filters.failed} and case when ${isVisible} then true else false end) as failed
            from runs where ${AT_WORK} and ${isVisible}`
          : sql<RunCounts>`select count(*) as "all", ${ofOpen}, count(*) filter (where ${filters.failed}) as failed
            from runs where ${isVisible} and ${isFound}`;
      const { rows } = await unfiltered.read((db) => query.execute(db));
      return rows[0] ?? { all: 0, running: 0, waiting: 0, failed: 0 };
    },

    listStates: (ids: readonly string[]): Promise<RunState[]> =>
      database.read((db) => readRunStates(database.kind, db, ids)),

    /** Returns what the stages of a run have used until now, by name. */
    async mapUsage(id: string): Promise<ReadonlyMap<string, StageUsage>> {
      const found = await database.read((db) => readRunUsage(db, [id]));
      return new Map(found.get(id)?.map(({ stage, usage }) => [stage, usage]));
    },

    readNames: (ids: readonly string[]): Promise<ReadonlyMap<string, RunName>> =>
      database.read((db) => readRunNames(database, db, ids)),

    listPlanningAgents: (id: string): Promise<PlanningAgent[]> => database.read((db) => readPlanningAgents(db, id)),

    getState: (id: string): Promise<RunState | undefined> =>
      database.read(async (db) => (await readRunStates(database.kind, db, [id]))[0]),
  };
}

const ALL = sql<boolean>`1 = 1`;
