import { sql, type Kysely } from 'kysely';
import { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import { StageResult, type RunState } from '../../contract/run/run.ts';
import { sumCost } from '../../policy/agent/cost.ts';
import { toTermination } from '../../policy/run/classify.ts';
import { listRunWarnings, type RunRecord } from '../../policy/run/record.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { DatabaseKind } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { readGlobalStop } from './global-stop.ts';
import { readRunUsage } from './run-usage.ts';
import { NEEDS_PERSON, readRunWaits } from './run-waits.ts';
import { findBlockingRequests, WITH_FINDING } from './stops.ts';

// A run's state has to fit into one of Temporal's payloads.
const MAX_WARNINGS = 200;

const IS_WAITING = sql<number>`case when runs.ended_at is null
  and exists (select 1 from requests where requests.run = runs.id and requests.ended = 0 and ${NEEDS_PERSON})
  then 1 else 0 end`;

/** Selects runs with their pause and the number of their agents that wait for a decision about a finding. */
export function selectRuns(db: Kysely<Tables>) {
  return db
    .selectFrom('runs')
    .leftJoin('pauses', (join) => join.on((eb) => eb('pauses.what', '=', eb(eb.val('run/'), '||', eb.ref('runs.id')))))
    .select(['runs.id', 'runs.pipeline', 'runs.status', 'runs.startedAt', 'runs.endedAt', 'runs.state'])
    .select(['pauses.by', 'pauses.reason', 'pauses.since'])
    .select(IS_WAITING.as('waits'))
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

export async function readRunStates(
  kind: DatabaseKind,
  db: Kysely<Tables>,
  ids: readonly string[],
): Promise<RunState[]> {
  return ids.length === 0 ? [] : toRunStates(kind, db, await selectRuns(db).where('runs.id', 'in', ids).execute());
}

/** Adds everything that decides how these runs stand. */
export async function toRunStates(kind: DatabaseKind, db: Kysely<Tables>, rows: readonly Row[]): Promise<RunState[]> {
  if (rows.length === 0) return [];
  const ids = rows.map(({ id }) => id);
  const openIds = rows.filter(({ endedAt }) => endedAt === null).map(({ id }) => id);
  const endedIds = rows.filter(({ endedAt }) => endedAt !== null).map(({ id }) => id);
  const agents = await db.selectFrom('agents').select(['run', 'stage', 'phase']).where('run', 'in', ids).execute();
  const overdue = await findBlockingRequests(db, ids);
  const waits = await readRunWaits(kind, db, openIds);
  const standstill = openIds.length === 0 ? undefined : await readGlobalStop(db);
  const actions = await readActionStatuses(db, endedIds);
  const continuations = await readContinuations(db, endedIds);
  const usage = await readRunUsage(db, ids);
  return rows.map((row) => {
    const phases = new Map(agents.filter(({ run }) => run === row.id).map(({ stage, phase }) => [stage, phase]));
    return {
      ...toRunState(row, phases, overdue.get(row.id)),
      ...omitUndefined({
        waits: waits.get(row.id),
        standstill: row.endedAt === null ? standstill : undefined,
        actionStatuses: actions.get(row.id),
        continuedAs: continuations.get(row.id),
        cost: sumCost(usage.get(row.id) ?? []),
      }),
    };
  });
}

/** Returns the different statuses of each run's actions. */
export async function readActionStatuses(
  db: Kysely<Tables>,
  ids: readonly string[],
): Promise<Map<string | null, DraftStatus[]>> {
  const byRun = new Map<string | null, DraftStatus[]>();
  if (ids.length === 0) return byRun;
  const rows = await db
    .selectFrom('requests')
    .select(['run', 'status'])
    .distinct()
    .where('run', 'in', ids)
    .where('workflowId', 'like', 'action/%')
    .orderBy('status')
    .execute();
  for (const { run, status } of rows) {
    // While approvers are asked, the column has the status of the approval.
    byRun.set(run, [...(byRun.get(run) ?? []), DraftStatus.safeParse(status).data ?? 'pending']);
  }
  return byRun;
}

/** Returns the latest run that continues each of these. */
async function readContinuations(db: Kysely<Tables>, ids: readonly string[]): Promise<Map<string | null, string>> {
  if (ids.length === 0) return new Map();
  const later = db.selectFrom('runs').select(['continues', 'id']).where('continues', 'in', ids);
  const rows = await later.orderBy('continues').orderBy('startedAt').execute();
  return new Map(rows.map(({ continues, id }) => [continues, id]));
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
  const termination = kept.stopping && toTermination(kept.stopping);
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
    ...omitUndefined({ phase, pause, termination, endedAt: endedAt ?? undefined, overdue }),
  };
}
