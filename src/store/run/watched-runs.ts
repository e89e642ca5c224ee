import { sql, type RawBuilder } from 'kysely';
import type { RunsQuery } from '../../contract/read-activities.ts';
import { listWatcherKeys, type Visibility } from '../../policy/visibility.ts';
import { IS_STILL_MEMBER } from '../database/visible-rows.ts';

// A filtered database checks each run by itself. A person who sees ten runs out of 50,000 would wait for all of those
// checks, so their list starts from the index of watchers.

/** Returns SQL for the IDs of a person's latest runs: a full page for each of their keys. */
export function selectWatchedRuns(
  visibility: Visibility,
  { limit, after }: Pick<RunsQuery, 'limit' | 'after'>,
): RawBuilder<string> {
  const isAfter = after === undefined ? sql`` : sql`and (started_at, run) < (${after.startedAt}, ${after.runId})`;
  const pages = listWatcherKeys(visibility).map(
    (who) => sql`select run from (${selectOfKey(who)} ${isAfter}
      order by started_at desc, run desc limit ${limit}) as page`,
  );
  return sql`(${sql.join(pages, sql` union all `)})`;
}

export function sqlCountWatchedRuns(visibility: Visibility): RawBuilder<number> {
  const all = listWatcherKeys(visibility).map(selectOfKey);
  return sql`(select count(*) from (${sql.join(all, sql` union `)} order by 1, 2) as watched)`;
}

function selectOfKey(who: string): RawBuilder<unknown> {
  return sql`select distinct started_at, run from run_watchers where who = ${who} and ${sql.raw(IS_STILL_MEMBER)}`;
}
