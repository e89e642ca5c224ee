import { sql, type Kysely } from 'kysely';
import type { ActionCounts, RunRow } from '../../contract/run/run-table.ts';
import type { RunInput } from '../../contract/run/run.ts';
import { sumCost } from '../../policy/agent/cost.ts';
import { JobTotals } from '../../policy/run/job-totals.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { readPages } from '../operations/pages.ts';
import { readRunUsage } from './run-usage.ts';
import { sqlIsWatched } from './watched-runs.ts';

/** Selects the runs that started from `since` to before `until`. Both are in UTC. */
export interface RunTableFilter {
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly pipeline?: string | undefined;
}

type Position = Pick<RunRow, 'startedAt' | 'runId'>;

export interface RunPageQuery extends RunTableFilter {
  /** The last row of the previous page. */
  readonly after?: Position | undefined;
  readonly limit: number;
}

// A run's state has its outputs, so a page of whole rows is smaller than one of totals.
const ROWS_AT_ONCE = 250;
const TOTALS_AT_ONCE = 1_000;

const OUTCOME = sql<keyof ActionCounts>`case
  when status = 'completed' then 'done'
  when status = 'completed_with_error' then 'failed'
  when status = 'needs_reconciliation' or (status = 'approved' and restored_from is not null) then 'unknown'
  when ended = 1 then 'notRun' else 'open' end`;

/** Reads the table of runs: who started each, who approved, what it did and what it cost. */
export function createRunTable(database: Database) {
  // Whoever sees a run sees all of it, so the table only has to choose its runs.
  const { visibility, unfiltered = database } = database.filter ?? {};

  function selectPage(
    db: Kysely<Tables>,
    { since, until, pipeline, after, limit }: RunPageQuery,
    order: 'asc' | 'desc',
  ) {
    let query = db.selectFrom('runs').select(['id as runId', 'startedAt', 'pipeline', 'isDry']);
    // With two bounds on one side, SQLite may start each page at the wrong one.
    const [from, to] = order === 'asc' ? [after ? undefined : since, until] : [since, after ? undefined : until];
    if (from !== undefined) query = query.where('startedAt', '>=', from);
    if (to !== undefined) query = query.where('startedAt', '<', to);
    if (after !== undefined) {
      const follows = sql.raw(order === 'asc' ? '>' : '<');
      query = query.where(sql<boolean>`(started_at, id) ${follows} (${after.startedAt}, ${after.runId})`);
    }
    if (pipeline !== undefined) query = query.where('pipeline', '=', pipeline);
    if (visibility !== undefined) query = query.where(sqlIsWatched(visibility));
    return query.orderBy('startedAt', order).orderBy('id', order).limit(limit);
  }

  function readRows(query: RunPageQuery, order: 'asc' | 'desc'): Promise<RunRow[]> {
    return unfiltered.read(async (db) => {
      const runs = await selectPage(db, query, order).select(['status', 'endedAt', 'request', 'state']).execute();
      if (runs.length === 0) return [];
      const ids = runs.map(({ runId }) => runId);
      const approvers = await readApprovers(db, ids);
      const actions = await countActions(db, ids);
      const usage = await readRunUsage(db, ids);
      return runs.map(({ runId, pipeline, isDry, status, startedAt, endedAt, request, state }): RunRow => {
        const { label, endCause } = JSON.parse(state) as Pick<RunRecord, 'label' | 'endCause'>;
        return {
          runId,
          pipeline,
          ...omitUndefined({ title: label?.title ?? label?.objective }),
          ...(isDry === 1 && { dryRun: true }),
          status,
          ...omitUndefined({ endCause }),
          startedAt,
          ...omitUndefined({ endedAt: endedAt ?? undefined }),
          requester: (JSON.parse(request) as RunInput).requester,
          approvers: [...(approvers.get(runId) ?? [])].sort(),
          actions: actions.get(runId) ?? createCounts(),
          ...omitUndefined({ cost: sumCost(usage.get(runId) ?? []) }),
        };
      });
    });
  }

  return {
    /** Returns a page of the table, the latest first. */
    list: (query: RunPageQuery): Promise<RunRow[]> => readRows(query, 'desc'),

    /** Yields all matching runs, the oldest first, in the memory of one page. */
    async *stream(filter: RunTableFilter): AsyncGenerator<RunRow, void> {
      const read = (after?: RunRow): Promise<RunRow[]> => readRows({ ...filter, after, limit: ROWS_AT_ONCE }, 'asc');
      for await (const page of readPages(read)) yield* page;
    },

    async sumByJob(filter: RunTableFilter): Promise<JobTotals> {
      const totals = new JobTotals();
      const read = (after?: Position) =>
        unfiltered.read((db) => selectPage(db, { ...filter, after, limit: TOTALS_AT_ONCE }, 'asc').execute());
      for await (const page of readPages<Awaited<ReturnType<typeof read>>[number]>(read)) {
        const ids = page.map(({ runId }) => runId);
        const usage = await unfiltered.read((db) => readRunUsage(db, ids));
        for (const { runId, pipeline, isDry } of page)
          totals.add({ pipeline, dryRun: isDry === 1, cost: sumCost(usage.get(runId) ?? []) });
      }
      return totals;
    },
  };
}

/** The answer to an agent's question is stored as a vote too, but approves nothing. */
async function readApprovers(db: Kysely<Tables>, ids: readonly string[]): Promise<Map<string | null, Set<string>>> {
  const rows = await db
    .selectFrom('requests')
    .innerJoin('decisions', 'decisions.requestId', 'requests.id')
    .select(['run', 'approvers'])
    .where('run', 'in', ids)
    .where('summary', 'not like', '%"isQuestion":true%')
    .execute();
  const found = new Map<string | null, Set<string>>();
  for (const { run, approvers } of rows)
    found.set(run, new Set([...(found.get(run) ?? []), ...(JSON.parse(approvers) as string[])]));
  return found;
}

async function countActions(db: Kysely<Tables>, ids: readonly string[]): Promise<Map<string | null, ActionCounts>> {
  const rows = await db
    .selectFrom('requests')
    .select(['run', OUTCOME.as('outcome'), sql<number>`count(*)`.as('count')])
    .where('run', 'in', ids)
    .where('workflowId', 'like', 'action/%')
    .groupBy(['run', 'outcome'])
    .execute();
  const found = new Map<string | null, ActionCounts>();
  for (const { run, outcome, count } of rows) {
    const counts = found.get(run) ?? createCounts();
    counts[outcome] = Number(count);
    found.set(run, counts);
  }
  return found;
}

function createCounts(): ActionCounts {
  return { done: 0, failed: 0, unknown: 0, notRun: 0, open: 0 };
}
