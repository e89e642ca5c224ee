import { sql, type RawBuilder } from 'kysely';
import type { ListedRuns } from '../../contract/read-activities.ts';
import { toStorableName } from '../approval/request-keys.ts';
import type { Database } from '../database/database.ts';
import { sqlHasEachWord, sqlHasWord } from '../search/search-text.ts';
import { sqlIsOnWatchedPage } from './watched-runs.ts';

/** The names that the filters of runs offer. */
export type RunChoices = Readonly<Record<'pipelines' | 'requesters', readonly string[]>>;

// Older names are found by searching for them.
const RUNS_FOR_CHOICES = 200;

/** Returns a condition on `runs`, or undefined if the search selects all of them. */
export function sqlRunIsFound({
  search,
  pipeline,
  requester,
  since,
  until,
  omitsDryRuns = false,
}: ListedRuns): RawBuilder<boolean> | undefined {
  const conditions = [
    pipeline !== undefined && sql`runs.pipeline = ${toStorableName(pipeline)}`,
    since !== undefined && sql`runs.started_at >= ${new Date(since).toISOString()}`,
    until !== undefined && sql`runs.started_at < ${new Date(until).toISOString()}`,
    requester !== undefined && sql`runs.requester = ${toStorableName(requester)}`,
    omitsDryRuns && sql`runs.is_dry is null`,
    sqlHasEachWord(search, (word) => [sqlHasWord('runs', word)]) ?? false,
  ].filter((condition) => condition !== false);
  return conditions.length === 0 ? undefined : sql<boolean>`(${sql.join(conditions, sql` and `)})`;
}

/** Returns the pipelines and requesters of the latest runs that the reader may see. */
export async function listRunChoices(database: Database): Promise<RunChoices> {
  const { visibility, unfiltered = database } = database.filter ?? {};
  const rows = await unfiltered.read((db) => {
    const latest = db.selectFrom('runs').select(['pipeline', 'requester']).orderBy('startedAt', 'desc');
    const visible = visibility && latest.where(sqlIsOnWatchedPage(visibility, { limit: RUNS_FOR_CHOICES }));
    return (visible ?? latest).limit(RUNS_FOR_CHOICES).execute();
  });
  return {
    pipelines: [...new Set(rows.map(({ pipeline }) => pipeline))],
    requesters: [...new Set(rows.flatMap(({ requester }) => requester ?? []))],
  };
}
