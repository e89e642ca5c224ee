import { sql, type RawBuilder } from 'kysely';
import type { RunsQuery } from '../../contract/read-activities.ts';
import { listWatcherKeys, type Visibility } from '../../policy/visibility.ts';

// A filtered database checks each run by itself. A person who sees ten runs out of 50,000 would wait for all of those
// checks, so their list starts from the index of watchers.

/** A condition on `runs` that leaves a person's latest ones: a full page for each of their keys. */
export function sqlIsOnWatchedPage(
  visibility: Visibility,
  { limit, after }: Pick<RunsQuery, 'limit' | 'after'>,
): RawBuilder<boolean> {
  const isAfter = after === undefined ? sql`` : sql`and (started_at, run) < (${after.startedAt}, ${after.runId})`;
  const pages = selectByKey(visibility).map(
    (runs) => sql`select run from (${runs} ${isAfter} order by started_at desc, run desc limit ${limit}) as page`,
  );
  return sql`runs.id in (${sql.join(pages, sql` union all `)})`;
}

/** A condition on `runs`, for a query that has few rows to check. */
export function sqlIsWatched(visibility: Visibility): RawBuilder<boolean> {
  const keys = sql.join(listWatcherKeys(visibility));
  return sql`(select 1 from run_watchers
    where run = runs.id and who || '' in (${keys}) and ${sqlIsStillMember(visibility)} limit 1) is not null`;
}

/** Adds up two counts of the index, because removing duplicates from their union would take several times as long. */
export function sqlCountWatchedRuns(visibility: Visibility): RawBuilder<number> {
  const [own] = selectByKey(visibility);
  const [, ...pipelines] = listWatcherKeys(visibility);
  if (pipelines.length === 0) return sql`(select count(*) from (${own}) as own)`;
  const owned = sql`run_watchers where who in (${sql.join(pipelines)})`;
  return sql`((select count(*) from ${owned})
    + (select count(*) from (${own}) as own where not exists (select 1 from ${owned} and run = own.run)))`;
}

function selectByKey(visibility: Visibility): RawBuilder<unknown>[] {
  return listWatcherKeys(visibility).map(
    (who) =>
      sql`select distinct started_at, run from run_watchers where who = ${who} and ${sqlIsStillMember(visibility)}`,
  );
}

function sqlIsStillMember({ person }: Visibility): RawBuilder<boolean> {
  return sql`(via = '' or via in (select group_name from principal_groups where principal = ${person}))`;
}
