import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { StageUsage } from '../../contract/run/evidence.ts';
import type { ActionCounts, RunRow } from '../../contract/run/run-table.ts';
import type { RunInput } from '../../contract/run/run.ts';
import { sumCost } from '../../policy/agent/cost.ts';
import { classifyRun, type ClassifiedRun } from '../../policy/run/classify.ts';
import { JobTotals } from '../../policy/run/job-totals.ts';
import { listRunWarnings, type RunRecord } from '../../policy/run/record.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { readPages } from '../operations/pages.ts';
import { readActionStatuses, readRunStates } from './run-rows.ts';
import { readRunUsage } from './run-usage.ts';
import { sqlIsWatched } from './watched-runs.ts';

/** Selects the runs that started from `since` to before `until`. Both are in UTC. */
export interface RunTableFilter {
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly pipeline?: string | undefined;
}

export interface RunPageQuery extends RunTableFilter {
  /** The last row of the previous page. */
  readonly after?: Pick<RunRow, 'startedAt' | 'runId'> | undefined;
  readonly limit: number;
}

// A run's state has its outputs, and can be large.
const ROWS_AT_ONCE = 250;

const OUTCOME = sql<keyof ActionCounts>`case
  when status = 'completed' then 'done'
  when status = 'completed_with_error' then 'failed'
  when status = 'needs_reconciliation' or (status = 'approved' and restored_from is not null) then 'unknown'
  when ended = 1 then 'notRun' else 'open' end`;

/** Reads the table of runs: who started each, who approved, what it did and what it cost. */
export function createRunTable(database: Database) {
  // Whoever sees a run sees all of it, so the table only has to choose its runs.
  const { visibility, unfiltered = database } = database.filter ?? {};

  function selectRuns(db: Kysely<Tables>, { since, until, pipeline }: RunTableFilter) {
    let query = db.selectFrom('runs');
    if (since !== undefined) query = query.where('runs.startedAt', '>=', since);
    if (until !== undefined) query = query.where('runs.startedAt', '<', until);
    if (pipeline !== undefined) query = query.where('pipeline', '=', pipeline);
    return visibility === undefined ? query : query.where(sqlIsWatched(visibility));
  }

  function selectPage(db: Kysely<Tables>, { after, limit, ...filter }: RunPageQuery, order: 'asc' | 'desc') {
    // With two bounds on one side, SQLite may start each page at the wrong one.
    const passed = after === undefined ? {} : order === 'asc' ? { since: undefined } : { until: undefined };
    let query = selectRuns(db, { ...filter, ...passed });
    if (after !== undefined) {
      const follows = sql.raw(order === 'asc' ? '>' : '<');
      query = query.where(sql<boolean>`(started_at, id) ${follows} (${after.startedAt}, ${after.runId})`);
    }
    return query
      .select([
        'id as runId',
        'pipeline',
        'isDry',
        'status',
        'hasFailedAction',
        'startedAt',
        'endedAt',
        'request',
        'state',
      ])
      .orderBy('startedAt', order)
      .orderBy('id', order)
      .limit(limit);
  }

  function readRows(query: RunPageQuery, order: 'asc' | 'desc'): Promise<RunRow[]> {
    return unfiltered.read(async (db) => {
      const runs = await selectPage(db, query, order).execute();
      if (runs.length === 0) return [];
      const ids = runs.map(({ runId }) => runId);
      const approvers = await readApprovers(db, ids);
      const actions = await countActions(db, ids);
      const usage = await readRunUsage(db, ids);
      const statuses = await readActionStatuses(db, ids);
      const openIds = runs.filter(({ endedAt }) => endedAt === null).map(({ runId }) => runId);
      const open = new Map((await readRunStates(database.kind, db, openIds)).map((run) => [run.runId, run]));
      return runs.map(
        ({ runId, pipeline, isDry, status, hasFailedAction, startedAt, endedAt, request, state }): RunRow => {
          const { label, endCause, stages } = JSON.parse(state) as Pick<RunRecord, 'label' | 'endCause' | 'stages'>;
          // A finished run waits for nothing, which spares an export most of the queries.
          const facts: ClassifiedRun = open.get(runId) ?? {
            status,
            stages,
            warnings: listRunWarnings({ stages }),
            actionStatuses: statuses.get(runId) ?? [],
            ...(hasFailedAction === 1 && { hasFailedAction: true }),
          };
          return {
            runId,
            pipeline,
            ...omitUndefined({ title: label?.title ?? label?.objective }),
            ...(isDry === 1 && { dryRun: true }),
            status,
            ...omitUndefined({ endCause, standstill: facts.standstill }),
            condition: classifyRun(facts),
            startedAt,
            ...omitUndefined({ endedAt: endedAt ?? undefined }),
            requester: (JSON.parse(request) as RunInput).requester,
            approvers: [...(approvers.get(runId) ?? [])].sort(),
            actions: actions.get(runId) ?? createCounts(),
            ...omitUndefined({ cost: sumCost(usage.get(runId) ?? []) }),
          };
        },
      );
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

    /** The costs have no `models`. */
    sumByJob: (filter: RunTableFilter): Promise<JobTotals> =>
      unfiltered.read(async (db) => {
        const usd = readUsageField(database, 'usd');
        const counts = await selectRuns(db, filter)
          .select(['pipeline', sql<number>`count(*)`.as('all'), sql<number>`count(is_dry)`.as('dry')])
          .groupBy('pipeline')
          .execute();
        // Stages without any price are summed apart from the others, so that their tokens stay unpriced.
        const sums = await selectRuns(db, filter)
          .innerJoin('agents', 'agents.run', 'runs.id')
          .select([
            'pipeline',
            sql<number | null>`sum(${usd})`.as('usd'),
            sql<number | null>`sum(${readUsageField(database, 'tokens')})`.as('tokens'),
            sql<number | null>`sum(${readUsageField(database, 'unpricedTokens')})`.as('unpriced'),
          ])
          .groupBy(['pipeline', sql`${usd} is null`])
          .execute();

        const totals = new JobTotals();
        for (const { pipeline, all, dry } of counts) totals.add(pipeline, { runs: all - dry, dryRuns: dry });
        for (const { pipeline, usd: known, tokens, unpriced } of sums) {
          const price = known === null ? {} : { usd: known, unpricedTokens: unpriced ?? 0 };
          totals.add(pipeline, { cost: sumCost([{ usage: { ...price, tokens: tokens ?? 0, calls: 0 } }]) });
        }
        return totals;
      }),
  };
}

function readUsageField({ kind }: Database, name: keyof StageUsage): RawBuilder<number | null> {
  return sql.raw(kind === 'sqlite' ? `json_extract(usage, '$.${name}')` : `(usage::json ->> '${name}')::float8`);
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
    counts[outcome] = count;
    found.set(run, counts);
  }
  return found;
}

function createCounts(): ActionCounts {
  return { done: 0, failed: 0, unknown: 0, notRun: 0, open: 0 };
}
