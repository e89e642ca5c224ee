import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { RunWait } from '../../contract/run/run.ts';
import type { AgentRecord, Stall } from '../../policy/agent/record.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { findWait } from '../../policy/run/waits.ts';
import { ownValue } from '../../values/own-value.ts';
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

/** Selects the open agents that wait for something other than a request or an action. */
export const IS_STALLED = sql<boolean>`agents.status not in ('COMPLETED', 'FAILED', 'REVOKED')
  and (${sql.join(MARKS.map(hasMark), sql` or `)})`;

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
    .select(['run', 'stage', 'state'])
    .where('run', 'in', runs)
    .where(IS_STALLED)
    .execute();
  const waits = [
    ...rows.map(({ run, state }) => ({ run, wait: findWait(JSON.parse(state) as RequestState) })),
    ...stalled.map(({ run, stage, state }) => ({ run, wait: findStallWait(stage, JSON.parse(state) as AgentRecord) })),
  ];
  for (const { run, wait } of waits) {
    if (run === null || wait === undefined) continue;
    const known = byRun.get(run) ?? [];
    const isNew = !known.some(({ stage, cause }) => stage === wait.stage && cause === wait.cause);
    if (isNew && known.length < MAX_WAITS) byRun.set(run, [...known, wait]);
  }
  return byRun;
}

function findStallWait(stage: string, { workflowTurn, program, resumeAt }: AgentRecord): RunWait | undefined {
  const limit = resumeAt === undefined ? undefined : 'usage_limit';
  const cause =
    ownValue(STALLS, workflowTurn?.stall ?? '') ?? ownValue(PROGRAM_WAITS, program?.wait?.code ?? '') ?? limit;
  return cause && { cause, stage };
}
