import { sql, type Kysely, type RawBuilder } from 'kysely';
import { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RunFilter, RunsQuery } from '../../contract/read-activities.ts';
import type { StageUsage } from '../../contract/run/evidence.ts';
import { StageResult, type RunState } from '../../contract/run/run.ts';
import { sumCost } from '../../policy/agent/cost.ts';
import type { RunName } from '../../policy/display-names.ts';
import type { PlanStop } from '../../policy/plan/state.ts';
import { listRunWarnings, type RunRecord } from '../../policy/run/record.ts';
import type { Database } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';
import { sqlContainsIgnoringCase } from '../database/contains.ts';
import { readRunNames, sqlLabelContains, sqlObjectiveOfTask } from './run-names.ts';
import { readPlanningAgents, readPlanStops, type PlanningAgent } from './run-plans.ts';
import { readRunUsage } from './run-usage.ts';
import { IS_STALLED, readRunWaits } from './run-waits.ts';
import { findBlockingRequests, WITH_FINDING } from './stops.ts';
import { sqlCountWatchedRuns, sqlIsOnWatchedPage, sqlIsWatched } from './watched-runs.ts';

export type RunCounts = Readonly<Record<RunFilter | 'all', number>>;

// Literal conditions, because databases do not use a partial index for parameters.
const AT_WORK = sql<boolean>`runs.ended_at is null`;
// A dry run needs nobody's attention, so only the whole list has it.
const IS_REAL = sql<boolean>`runs.is_dry is null`;
const HAS_FAILURE = sql<boolean>`(runs.status = 'failed' or runs.has_failed_action = 1)`;
const WAITS = sql<boolean>`exists (select 1 from requests where requests.run = runs.id and requests.ended = 0
  and (requests.status in ('pending', 'suspended', 'needs_reconciliation')
    or (requests.status = 'approved' and requests.restored_from is not null)))`;
const IS_PAUSED = sql<boolean>`exists (select 1 from pauses where pauses.what = 'run/' || runs.id)`;

// A run's state has to fit into one of Temporal's payloads.
const MAX_WARNINGS = 200;

/** `waiting` selects the open runs that `getRunStanding` doesn't call running. */
function createFilters({ kind }: Database): Readonly<Record<RunFilter, RawBuilder<boolean>>> {
  const isDelayed = sql`exists (select 1 from requests where requests.run = runs.id and requests.ended = 0
    and requests.status in ('approved', 'executing') and ${readStateField(kind, ['draft', 'deferred', 'result'])} is not null)`;
  const isStalled = sql`exists (select 1 from agents where agents.run = runs.id and ${IS_STALLED})`;
  const isHeldUp = sql`(${WAITS} or ${IS_PAUSED} or ${isDelayed} or ${isStalled})`;
  return {
    running: sql`${AT_WORK} and ${IS_REAL} and not ${isHeldUp}`,
    waiting: sql`${AT_WORK} and ${IS_REAL} and ${isHeldUp}`,
    failed: sql`((runs.status = 'failed' and ${IS_REAL} and ${readStateField(kind, ['endCause'])} is null) or runs.has_failed_action = 1)`,
  };
}

export function createRunStateQueries(database: Database) {
  const filters = createFilters(database);
  // Whoever sees a run sees all of it, so a list only has to choose its runs.
  const { visibility, unfiltered = database } = database.filter ?? {};
  const isVisible = visibility === undefined ? ALL : sqlIsWatched(visibility);
  return {
    /** Lists runs, the newest first. */
    listRuns: ({ limit, after, only, search }: RunsQuery): Promise<RunState[]> =>
      unfiltered.read(async (db) => {
        let query = selectRuns(db);
        const isWholeList = (only ?? search) === undefined;
        if (visibility !== undefined)
          query = query.where(isWholeList ? sqlIsOnWatchedPage(visibility, { limit, after }) : isVisible);
        if (only !== undefined) query = query.where(filters[only]);
        if (search !== undefined) query = query.where(matchesSearch(database, search));
        if (after !== undefined)
          query = query.where((eb) =>
            eb(eb.refTuple('runs.startedAt', 'runs.id'), '<', eb.tuple(after.startedAt, after.runId)),
          );
        const rows = await query.orderBy('runs.startedAt', 'desc').orderBy('runs.id', 'desc').limit(limit).execute();
        return toRunStates(db, rows);
      }),

    async hasAny(): Promise<boolean> {
      const isAny = visibility === undefined ? ALL : sqlIsOnWatchedPage(visibility, { limit: 1 });
      const { rows } = await unfiltered.read((db) => sql`select 1 from runs where ${isAny} limit 1`.execute(db));
      return rows.length > 0;
    },

    /** Counts the runs that a search finds, by filter. */
    async countRunsByFilter({ search }: Pick<RunsQuery, 'search'>): Promise<RunCounts> {
      const ofOpen = sql`count(*) filter (where ${filters.running}) as running,
        count(*) filter (where ${filters.waiting}) as waiting`;
      const all = visibility === undefined ? sql`(select count(*) from runs)` : sqlCountWatchedRuns(visibility);
      // Without a search, indexes have the few runs of each filter.
      const query =
        search === undefined
          ? sql<RunCounts>`select ${all} as "all", ${ofOpen},
              (select count(*) from runs
                where ${HAS_FAILURE} and case when ${isVisible} then ${filters.failed} else false end) as failed
            from runs where ${AT_WORK} and ${isVisible}`
          : sql<RunCounts>`select count(*) as "all", ${ofOpen}, count(*) filter (where ${filters.failed}) as failed
            from runs where ${isVisible} and ${matchesSearch(database, search)}`;
      const { rows } = await unfiltered.read((db) => query.execute(db));
      return rows[0] ?? { all: 0, running: 0, waiting: 0, failed: 0 };
    },

    async listStates(ids: readonly string[]): Promise<RunState[]> {
      if (ids.length === 0) return [];
      return database.read(async (db) => toRunStates(db, await selectRuns(db).where('runs.id', 'in', ids).execute()));
    },

    mapPlanStops: (ids: readonly string[]): Promise<ReadonlyMap<string, PlanStop>> =>
      database.read((db) => readPlanStops(db, ids)),

    /** Returns the different statuses of each run's actions. */
    async mapActionStatuses(ids: readonly string[]): Promise<ReadonlyMap<string, readonly DraftStatus[]>> {
      if (ids.length === 0) return new Map();
      const rows = await database.read((db) =>
        db
          .selectFrom('requests')
          .select(['run', 'status'])
          .distinct()
          .where('run', 'in', ids)
          .where('workflowId', 'like', 'action/%')
          .execute(),
      );
      // While approvers are asked, the column has the status of the approval.
      const statusesOf = (id: string): DraftStatus[] =>
        rows.flatMap(({ run, status }) => (run === id ? [DraftStatus.safeParse(status).data ?? 'pending'] : []));
      return new Map(ids.map((id) => [id, statusesOf(id)]));
    },

    /** Returns what the stages of a run have used until now, by name. */
    async mapUsage(id: string): Promise<ReadonlyMap<string, StageUsage>> {
      const found = await database.read((db) => readRunUsage(db, [id]));
      return new Map(found.get(id)?.map(({ stage, usage }) => [stage, usage]));
    },

    readNames: (ids: readonly string[]): Promise<ReadonlyMap<string, RunName>> =>
      database.read((db) => readRunNames(database, db, ids)),

    listPlanningAgents: (id: string): Promise<PlanningAgent[]> => database.read((db) => readPlanningAgents(db, id)),

    getState: (id: string): Promise<RunState | undefined> =>
      database.read(async (db) => (await toRunStates(db, await selectRuns(db).where('runs.id', '=', id).execute()))[0]),
  };
}

const ALL = sql<boolean>`1 = 1`;

function matchesSearch(database: Database, search: string): RawBuilder<boolean> {
  const texts = [sql`runs.pipeline`, sql`runs.id`, sqlObjectiveOfTask(database)];
  const matches = texts.map((text) => sqlContainsIgnoringCase(text, search));
  return sql`(${sql.join([...matches, sqlLabelContains(database, search)], sql` or `)})`;
}

/** Selects runs with their pause and the number of their agents that wait for a decision about a finding. */
function selectRuns(db: Kysely<Tables>) {
  return db
    .selectFrom('runs')
    .leftJoin('pauses', (join) => join.on((eb) => eb('pauses.what', '=', eb(eb.val('run/'), '||', eb.ref('runs.id')))))
    .select(['runs.id', 'runs.pipeline', 'runs.status', 'runs.startedAt', 'runs.endedAt', 'runs.state'])
    .select(['pauses.by', 'pauses.reason', 'pauses.since'])
    .select(sql<number>`case when ${AT_WORK} and ${WAITS} then 1 else 0 end`.as('waits'))
    .select(['runs.hasFailedAction', 'runs.isDry'])
    .select((db) =>
      db
        .selectFrom('agents')
        .select(({ fn }) => fn.countAll().as('count'))
        .whereRef('agents.run', '=', 'runs.id')
        .where(WITH_FINDING)
        .as('findings'),
    );
}

type Row = Awaited<ReturnType<ReturnType<typeof selectRuns>['execute']>>[number];

async function toRunStates(db: Kysely<Tables>, rows: readonly Row[]): Promise<RunState[]> {
  if (rows.length === 0) return [];
  const ids = rows.map(({ id }) => id);
  const agents = await db.selectFrom('agents').select(['run', 'stage', 'phase']).where('run', 'in', ids).execute();
  const overdue = await findBlockingRequests(db, ids);
  const openIds = rows.filter(({ endedAt }) => endedAt === null).map(({ id }) => id);
  const waits = await readRunWaits(db, openIds);
  const usage = await readRunUsage(db, ids);
  return rows.map((row) => {
    const phases = new Map(agents.filter(({ run }) => run === row.id).map(({ stage, phase }) => [stage, phase]));
    const cost = sumCost(usage.get(row.id) ?? []);
    return { ...toRunState(row, phases, overdue.get(row.id)), ...omitUndefined({ waits: waits.get(row.id), cost }) };
  });
}

function toRunState(row: Row, phases: ReadonlyMap<string, string>, overdue: string | undefined): RunState {
  const { id, pipeline, status, startedAt, endedAt, by, reason, since, findings, waits } = row;
  const kept = JSON.parse(row.state) as Pick<RunRecord, 'stages' | 'stopping' | 'label'>;
  // Parsing drops the fields that only the run's workflow needs.
  const stages = kept.stages.map((stage) =>
    StageResult.parse({ ...stage, ...omitUndefined({ phase: phases.get(stage.name) }) }),
  );
  const phase = stages.find((stage) => stage.status === 'running' && stage.phase !== undefined)?.phase;
  // A revoked or cancelled run stays paused until it ends, and cannot be resumed.
  const isResumable = by !== null && reason !== null && since !== null && kept.stopping === undefined;
  const pause = isResumable ? { by, reason, since } : undefined;
  const isPaused = endedAt === null && (pause !== undefined || overdue !== undefined || Number(findings) > 0);
  const warnings = listRunWarnings(kept).slice(0, MAX_WARNINGS);
  return {
    runId: id,
    pipeline,
    ...omitUndefined({ title: kept.label?.title, objective: kept.label?.objective }),
    status: isPaused ? 'paused' : status,
    ...(row.isDry === 1 && { dryRun: true }),
    ...(warnings.length > 0 && { warnings }),
    ...(row.hasFailedAction === 1 && { hasFailedAction: true }),
    startedAt,
    stages,
    ...(waits === 1 && { isWaiting: true }),
    ...omitUndefined({ phase, pause, endedAt: endedAt ?? undefined, overdue }),
  };
}
