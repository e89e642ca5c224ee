import type { Kysely } from 'kysely';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import type { Tables } from '../database/tables.ts';

// A `forEach` can have hundreds of stages, and an open page reloads at every event.
const MAX_PLANS = 20;

export interface PlanningAgent {
  readonly agent: AgentRecord;
  readonly actions: readonly ActionRequest[];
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
