import type { Kysely } from 'kysely';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import type { PlanProgress, PlanStop } from '../../policy/plan/state.ts';
import type { Tables } from '../database/tables.ts';

// A `forEach` can have hundreds of stages, and an open page reloads at every event.
const MAX_PLANS = 20;

export interface PlanningAgent {
  readonly agent: AgentRecord;
  readonly actions: readonly ActionRequest[];
}

/** Returns where the exact plans of these runs have stopped, by the ID of their request. */
export async function readPlanStops(db: Kysely<Tables>, runs: readonly string[]): Promise<Map<string, PlanStop>> {
  if (runs.length === 0) return new Map();
  const agents = await db
    .selectFrom('agents')
    .select('state')
    .where('run', 'in', runs)
    .where('state', 'like', '%"stop":%')
    .execute();
  const plans = agents.flatMap(({ state }): readonly PlanProgress[] => {
    const { earlierPlans = [], planProgress } = JSON.parse(state) as AgentRecord;
    return planProgress === undefined ? earlierPlans : [...earlierPlans, planProgress];
  });
  return new Map(plans.flatMap(({ requestId, stop }) => (stop === undefined ? [] : [[requestId, stop]])));
}

/** Returns a run's latest agents that may have an approved exact plan, newest first. */
export async function readPlanningAgents(db: Kysely<Tables>, run: string): Promise<PlanningAgent[]> {
  const agents = await db
    .selectFrom('agents')
    .select(['id', 'state'])
    .where('run', '=', run)
    .where('state', 'like', '%"planProgress":%')
    .orderBy('startedAt', 'desc')
    .orderBy('id', 'desc')
    .limit(MAX_PLANS)
    .execute();
  if (agents.length === 0) return [];
  const ids = agents.map(({ id }) => id);
  const actions = await db
    .selectFrom('proposals')
    .innerJoin('requests', 'requests.id', 'proposals.draftId')
    .select(['proposals.agentId', 'requests.state'])
    .where('proposals.agentId', 'in', ids)
    .orderBy('requests.createdAt')
    .execute();
  return agents.map(({ id, state }) => ({
    agent: JSON.parse(state) as AgentRecord,
    actions: actions.filter(({ agentId }) => agentId === id).map((row) => JSON.parse(row.state) as ActionRequest),
  }));
}
