import { sql, type Kysely, type RawBuilder, type Transaction } from 'kysely';
import type { RequestState } from '../policy/approval/request-state.ts';
import type { RunRecord } from '../policy/run/record.ts';
import { listAskedWatchers, listRequestWatchers, listRunWatchers, type Watcher } from '../policy/visibility.ts';
import { send } from './database/pipeline.ts';
import type { Tables } from './database/tables.ts';
import { isSessionLedgerRun } from '../contract/ids.ts';
import { isEnded } from '../policy/approval/state.ts';

/** Saves the watchers of a new run. One that continues an earlier run keeps that run's watchers. */
export async function saveRunWatchers(tx: Transaction<Tables>, run: RunRecord, continues?: string): Promise<void> {
  const { runId, startedAt } = run;
  const rows = listRunWatchers(run).map((watcher) => ({ ...watcher, run: runId, startedAt }));
  await send(tx, tx.insertInto('run_watchers').values(rows));
  if (continues !== undefined) await inheritWatchers(tx, runId, continues);
}

/** Lets the people who were asked in these requests see a run that a restore has recovered after them. */
export async function restoreRunWatchers(
  db: Kysely<Tables>,
  run: string,
  requestIds: readonly string[],
): Promise<void> {
  for (const id of requestIds) {
    await sql`insert into run_watchers (run, who, via, started_at)
      select runs.id, who, via, runs.started_at from runs, requests, request_watchers
      where runs.id = ${run} and requests.id = ${id} and request_watchers.workflow_id = requests.workflow_id
      on conflict do nothing`.execute(db);
  }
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
  const { requestId, workflowId, question } = state;
  const added = listAdded(listRequestWatchers, state, before);
  if (added.length > 0) {
    const insert = tx.insertInto('request_watchers').values(added.map((watcher) => ({ ...watcher, workflowId })));
    await send(
      tx,
      insert.onConflict((conflict) => conflict.doNothing()),
    );
  }

  const run = question?.subject.run;
  const asked = listAdded(listAskedWatchers, state, before);
  if (run !== undefined && asked.length > 0) await send(tx, addToRun(run, asked));

  if (isWaiting(state) && asked.length > 0) {
    const ofRun = run === undefined || isSessionLedgerRun(run) ? sql`` : sql`or (requests.run = ${run} and ended = 0)`;
    await send(tx, copyOpenWatchers(sql`(requests.id = ${requestId} ${ofRun})`));
  } else if (isWaiting(before) && !isWaiting(state)) {
    await send(tx, tx.deleteFrom('open_watchers').where('requestId', '=', requestId));
  }
}

/** A client can give its request any name as its run. Such requests have nothing else in common, so the run must exist. */
function addToRun(run: string, watchers: readonly Watcher[]): RawBuilder<unknown> {
  const values = sql.join(watchers.map(({ who, via }) => sql`(${who}, ${via})`));
  return sql`insert into run_watchers (run, who, via, started_at)
    select id, asked.column1, asked.column2, started_at from runs, (values ${values}) as asked where id = ${run}
    on conflict do nothing`;
}

/** Completes `open_watchers` for the open ones among the requests that match a condition. */
export function copyOpenWatchers(condition: RawBuilder<unknown>): RawBuilder<unknown> {
  const isOpen = sql`${condition} and exists (select 1 from asked where request_id = requests.id)`;
  return sql`insert into open_watchers (request_id, who, via)
    select id, who, via from requests join request_watchers using (workflow_id) where ${isOpen}
    union select id, who, via from requests join run_watchers using (run) where ${isOpen}
    on conflict do nothing`;
}

function isWaiting(state: RequestState | undefined): boolean {
  return state?.question !== undefined && !isEnded(state.question.approval);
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
