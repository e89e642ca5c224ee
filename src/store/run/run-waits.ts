import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { RunWait } from '../../contract/run/run.ts';
import type { AgentRecord, Stall } from '../../policy/agent/record.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { awaitsOperator } from '../../policy/run/classify.ts';
import { findWait } from '../../policy/run/waits.ts';
import { ownValue } from '../../values/own-value.ts';
import type { DatabaseKind } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';

// A run's state has to fit into one of Temporal's payloads.
const MAX_WAITS = 200;

/** The stalls that hold up a run, with their causes. */
const STALLS: Readonly<Record<Stall['code'], RunWait['cause']>> = {
  no_worker: 'agent_worker',
  task_failing: 'agent_retry',
  activity_failing: 'agent_retry',
  no_models_worker: 'agent_worker',
  model_failing: 'model',
  plugin_waiting: 'tool_call',
  recheck_waiting: 'recheck',
  recheck_paused: 'frozen',
  read_paused: 'frozen',
  no_session: 'session',
};
const PROGRAM_WAITS = { task_locked: 'task', no_agents_worker: 'agent_worker' } as const;

const MARKS = [
  ...Object.keys(STALLS).map((code) => `"stall":"${code}"`),
  ...Object.keys(PROGRAM_WAITS).map((code) => `"wait":{"code":"${code}"`),
  '"resumeAt":"',
];
const hasMark = (mark: string): RawBuilder<boolean> => sql`agents.state like ${sql.lit(`%${mark}%`)}`;

// Literal conditions, because databases do not use a partial index for parameters.
const IS_AGENT_PAUSED = sql<boolean>`exists (select 1 from pauses where pauses.what = 'agent/' || agents.agent)`;

/** Selects the open agents that wait for something other than a request or an action. */
const IS_STALLED = sql<boolean>`agents.status not in ('COMPLETED', 'FAILED', 'REVOKED')
  and (${sql.join([...MARKS.map(hasMark), IS_AGENT_PAUSED], sql` or `)})`;

/** Selects the requests that people must decide or reconcile. */
export const NEEDS_PERSON = sql<boolean>`(requests.status in ('suspended', 'needs_reconciliation')
  or (requests.status = 'pending' and requests.summary is not null)
  or (requests.status = 'approved' and requests.restored_from is not null))`;

function sqlHoldsUp(kind: DatabaseKind): RawBuilder<boolean> {
  const isDeferred = sql`requests.status in ('pending', 'approved', 'executing')
    and ${readStateField(kind, ['draft', 'deferred', 'result'])} is not null`;
  return sql`requests.ended = 0 and case when ${NEEDS_PERSON} then true else ${isDeferred} end`;
}

/** Selects the runs for which `readRunWaits` finds something. */
export function sqlHasWaits(kind: DatabaseKind): RawBuilder<boolean> {
  return sql`(exists (select 1 from requests where requests.run = runs.id and ${sqlHoldsUp(kind)})
    or exists (select 1 from agents where agents.run = runs.id and ${IS_STALLED}))`;
}

/** Returns what each of these runs waits for, oldest first: every action to reconcile, and one other wait for each stage and cause. */
export async function readRunWaits(
  kind: DatabaseKind,
  db: Kysely<Tables>,
  runs: readonly string[],
): Promise<Map<string, RunWait[]>> {
  const byRun = new Map<string, RunWait[]>();
  if (runs.length === 0) return byRun;
  const rows = await db
    .selectFrom('requests')
    .select(['run', 'state'])
    .where('run', 'in', runs)
    .where(sqlHoldsUp(kind))
    .orderBy('createdAt')
    .orderBy('id')
    .execute();
  const stalled = await db
    .selectFrom('agents')
    .select(['run', 'stage', 'state'])
    .select(sql<number>`case when ${IS_AGENT_PAUSED} then 1 else 0 end`.as('isPaused'))
    .where('run', 'in', runs)
    .where(IS_STALLED)
    .execute();
  const waits = [
    ...rows.map(({ run, state }) => ({ run, wait: findWait(JSON.parse(state) as RequestState) })),
    ...stalled.map(({ run, stage, state, isPaused }) => {
      const cause = isPaused === 1 ? 'frozen' : findStallCause(JSON.parse(state) as AgentRecord);
      return { run, wait: cause && { cause, stage } };
    }),
  ];
  for (const { run, wait } of waits) {
    if (run === null || wait === undefined) continue;
    const known = byRun.get(run) ?? [];
    const isNew =
      awaitsOperator(wait) || !known.some(({ stage, cause }) => stage === wait.stage && cause === wait.cause);
    if (isNew && known.length < MAX_WAITS) byRun.set(run, [...known, wait]);
  }
  return byRun;
}

function findStallCause({ workflowTurn, program, resumeAt }: AgentRecord): RunWait['cause'] | undefined {
  const limit = resumeAt === undefined ? undefined : 'usage_limit';
  return ownValue(STALLS, workflowTurn?.stall ?? '') ?? ownValue(PROGRAM_WAITS, program?.wait?.code ?? '') ?? limit;
}
