import { sql, type Kysely } from 'kysely';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { BlockedWork, HealthFacts } from '../../contract/health.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { nameWorkflow } from '../../policy/agent/workflow-turn.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { groupByKey } from '../../values/group-by.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { Database, DatabaseKind } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';
import { createExecutorRegistry } from '../dispatch/executors.ts';

// An outage shows as well in its first few hundred victims.
const MAX_READ = 500;

/** The other stalls wait for a person. */
const OUTAGE_STALLS = [
  'no_worker',
  'task_failing',
  'activity_failing',
  'no_models_worker',
  'model_failing',
  'no_session',
  'recheck_waiting',
] as const;

// Literal conditions, because databases do not use a partial index for parameters.
const IS_OPEN_AGENT = sql`run in (select id from runs where ended_at is null)
  and status not in ('COMPLETED', 'FAILED', 'REVOKED')`;

type Wait = Omit<BlockedWork, 'count'>;

/** Reads only open work. The database only knows the executors among the roles. */
export async function readHealthFacts(database: Database, nowMs: number): Promise<HealthFacts> {
  const executors = createExecutorRegistry(database);
  const [alive, pause, hasWork, agents, actions] = await Promise.all([
    executors.listAlive(new Date(nowMs).toISOString()),
    executors.findPauseOfAllEffects(),
    database.read((db) => hasWorkForExecutor(db, database.kind)),
    database.read((db) => listAgentWaits(db, database.kind)),
    database.read((db) => listActionWaits(db, database.kind)),
  ]);
  const groups = groupByKey([...agents, ...actions], (wait) => JSON.stringify(wait));
  return {
    running: { executor: alive.length },
    needsExecutor: hasWork && pause === null,
    blocked: [...groups.values()].flatMap(([first, ...others]) =>
      first === undefined ? [] : [{ ...first, count: others.length + 1 }],
    ),
  };
}

async function hasWorkForExecutor(db: Kysely<Tables>, kind: DatabaseKind): Promise<boolean> {
  const { rows } = await sql`
    select 1 as found from agents where ${IS_OPEN_AGENT}
    union all select 1 from requests where ended = 0 and status = 'approved' and restored_from is null
      and ${readStateField(kind, ['draft', 'request', 'action', 'kind'])} <> ${TOOL_CALL}
    limit 1`.execute(db);
  return rows.length > 0;
}

async function listAgentWaits(db: Kysely<Tables>, kind: DatabaseKind): Promise<Wait[]> {
  const { rows } = await sql<{ state: string }>`
    select state from agents where ${IS_OPEN_AGENT}
      and (${readStateField(kind, ['workflowTurn', 'stall'])} in (${sql.join(OUTAGE_STALLS)})
        or ${readStateField(kind, ['program', 'wait', 'code'])} = 'no_agents_worker')
    order by id limit ${MAX_READ}`.execute(db);
  return rows.map(({ state }) => toAgentWait(JSON.parse(state) as AgentRecord));
}

function toAgentWait({ spec, workflowTurn, planProgress }: AgentRecord): Wait {
  const cause = OUTAGE_STALLS.find((each) => each === workflowTurn?.stall) ?? 'no_agents_worker';
  switch (cause) {
    case 'no_worker':
    case 'task_failing':
    case 'activity_failing':
      return { cause, about: nameWorkflow(spec.stage.agent) };
    case 'recheck_waiting':
      return { cause, ...omitUndefined({ about: planProgress?.recheck?.obstacle?.reason }) };
    case 'no_models_worker':
    case 'model_failing':
    case 'no_session':
    case 'no_agents_worker':
      return { cause };
  }
}

async function listActionWaits(db: Kysely<Tables>, kind: DatabaseKind): Promise<Wait[]> {
  const awaited = readStateField(kind, ['draft', 'deferred', 'awaits']);
  // An action also waits for its facts while a pause holds the tool that provides them.
  const { rows } = await sql<{ state: string }>`
    select state from requests
    where ended = 0 and (status in ('approved', 'executing') or (status = 'pending' and asked_at is null))
      and (${awaited} = 'worker' or (${awaited} = 'rules' and not exists (select 1 from pauses)))
    order by id limit ${MAX_READ}`.execute(db);
  return rows.flatMap(({ state }): Wait[] => {
    const { deferred } = (JSON.parse(state) as RequestState).draft ?? {};
    if (deferred === undefined) return [];
    return [{ cause: deferred.awaits === 'worker' ? 'action_worker' : 'action_check', about: deferred.reason }];
  });
}
