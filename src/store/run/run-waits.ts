import { sql, type Kysely } from 'kysely';
import type { RunWait } from '../../contract/run/run.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { findWait } from '../../policy/run/waits.ts';
import type { Tables } from '../database/tables.ts';

// A run's state has to fit into one of Temporal's payloads.
const MAX_WAITS = 200;

/** Selects the open agents whose turn no worker has picked up. */
export const LACKS_WORKER = sql<boolean>`agents.status not in ('COMPLETED', 'FAILED', 'REVOKED')
  and agents.state like '%"stall":"no_worker"%'`;

/** Returns what each of these runs waits for, oldest first, with one wait for each stage and cause. */
export async function readRunWaits(db: Kysely<Tables>, runs: readonly string[]): Promise<Map<string, RunWait[]>> {
  const byRun = new Map<string, RunWait[]>();
  if (runs.length === 0) return byRun;
  const rows = await db
    .selectFrom('requests')
    .select(['run', 'state'])
    .where('run', 'in', runs)
    // A literal condition, because databases do not use a partial index for parameters.
    .where(sql<boolean>`ended = 0`)
    .orderBy('createdAt')
    .orderBy('id')
    .execute();
  const stalled = await db
    .selectFrom('agents')
    .select(['run', 'stage'])
    .where('run', 'in', runs)
    .where(LACKS_WORKER)
    .execute();
  const waits = [
    ...rows.map(({ run, state }) => ({ run, wait: findWait(JSON.parse(state) as RequestState) })),
    ...stalled.map(({ run, stage }) => ({ run, wait: { cause: 'agent_worker', stage } as const })),
  ];
  for (const { run, wait } of waits) {
    if (run === null || wait === undefined) continue;
    const known = byRun.get(run) ?? [];
    const isNew = !known.some(({ stage, cause }) => stage === wait.stage && cause === wait.cause);
    if (isNew && known.length < MAX_WAITS) byRun.set(run, [...known, wait]);
  }
  return byRun;
}
