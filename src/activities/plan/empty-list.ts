import { findLatestPlanForAgent, readClarifiedPlans } from '../../agent-runtime/clarified-plans.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { isTurnOpen } from '../../policy/agent/workflow-turn.ts';
import { hasReplan } from '../../policy/plan/replan.ts';
import type { Store } from '../../store/open.ts';
import { findContinuedRun } from '../../store/run/continued-run.ts';

/** Returns whether a turn's list goes to the approvers. Otherwise it's empty, and the agent's reply is its answer. */
export async function needsDecision(agent: AgentRecord, store: Pick<Store, 'ledger'>): Promise<boolean> {
  const { spec, workflowTurn, planFeedback, planProgress } = agent;
  const { list, clearings = [], overflow } = workflowTurn ?? {};
  if ((list?.steps ?? 0) > 0 || !hasReplan(agent) || planFeedback !== undefined) return true;
  // The agent wanted more actions, so its reply isn't a final answer.
  if (overflow?.limit === 'cleared') return true;
  if (planProgress !== undefined) return false;

  // In these cases there was something to do, so a person confirms that the job ends without it.
  if (clearings.length > 0 || (await findContinuedRun(spec.runId, store)) !== undefined) return true;
  const instructions = await readClarifiedPlans(spec.runId, store);
  return findLatestPlanForAgent(instructions, spec.stage.agent.id, spec.stage.name) !== undefined;
}

/** Moves an agent that has nothing to do to EXECUTE, where its turn ends with its answer. */
export function skipEmptyPlan(id: string, turnNumber: number, { agents }: Pick<Store, 'agents'>): Promise<AgentRecord> {
  return agents.update(id, (changing) => {
    if (isTurnOpen(changing.agent, turnNumber)) changing.enterPhase('EXECUTE');
  });
}
