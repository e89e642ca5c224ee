import { sql, type Kysely, type Transaction } from 'kysely';
import type { RequestState } from '../policy/approval/request-state.ts';
import type { RunRecord } from '../policy/run/record.ts';
import { listAskedWatchers, listRequestWatchers, listRunWatchers, type Watcher } from '../policy/visibility.ts';
import { send } from './database/pipeline.ts';
import type { Tables } from './database/tables.ts';

/** Saves the watchers of a new run. One that continues an earlier run keeps that run's watchers. */
export async function saveRunWatchers(tx: Transaction<Tables>, run: RunRecord, continues?: string): Promise<void> {
  const { runId, startedAt } = run;
  const rows = listRunWatchers(run).map((watcher) => ({ ...watcher, run: runId, startedAt }));
  await send(tx, tx.insertInto('run_watchers').values(rows));
  if (continues !== undefined) await inheritWatchers(tx, runId, continues);
}

export async function inheritWatchers(db: Kysely<Tables>, run: string, earlierRun: string): Promise<void> {
  await sql`insert into run_watchers (run, who, via, started_at)
    select runs.id, who, via, runs.started_at from runs, run_watchers where runs.id = ${run} and run = ${earlierRun}
    on conflict do nothing`.execute(db);
}

/** Adds the new watchers of a request in the transaction that changes it. Whoever is asked also sees its run. */
export async function saveRequestWatchers(
  tx: Transaction<Tables>,
  state: RequestState,
  before: RequestState | undefined,
): Promise<void> {
  const { workflowId } = state;
  const rows = listAdded(listRequestWatchers, state, before).map((watcher) => ({ ...watcher, workflowId }));
  if (rows.length === 0) return;
  await send(
    tx,
    tx
      .insertInto('request_watchers')
      .values(rows)
      .onConflict((conflict) => conflict.doNothing()),
  );

  const run = state.question?.subject.run;
  const asked = listAdded(listAskedWatchers, state, before);
  if (run === undefined || asked.length === 0) return;
  const values = sql.join(asked.map(({ who, via }) => sql`(${who}, ${via})`));
  // A client can give its request any name as its run, and such requests have nothing else in common.
  await sql`insert into run_watchers (run, who, via, started_at)
    select id, asked.column1, asked.column2, started_at from runs, (values ${values}) as asked where id = ${run}
    on conflict do nothing`.execute(tx);
}

function listAdded(
  list: (state: RequestState) => Watcher[],
  state: RequestState,
  before: RequestState | undefined,
): Watcher[] {
  const toKey = ({ who, via }: Watcher): string => JSON.stringify([who, via]);
  const known = new Set(before === undefined ? [] : list(before).map(toKey));
  return list(state).filter((watcher) => !known.has(toKey(watcher)));
}
