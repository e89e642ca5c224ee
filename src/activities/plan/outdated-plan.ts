import { awaitsOutdatedPlan } from '../../agent-runtime/clarified-plans.ts';
import { agentWorkflowId, approvalWorkflowId } from '../../contract/ids.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import type { Store } from '../../store/open.ts';
import { cancelWorkflow } from '../cancel-workflow.ts';

/**
 * Withdraws the waiting plans of redirected agents, once the instructions are stored. A request whose workflow hasn't
 * started yet finds them when it opens. Safe to repeat.
 */
export async function withdrawOutdatedPlans(
  { runId, stages }: RunRecord,
  store: Pick<Store, 'agents' | 'ledger'>,
): Promise<void> {
  for (const { name } of stages.filter(({ kind, status }) => kind === 'agent' && status === 'running')) {
    const agent = await store.agents.get(agentWorkflowId(runId, name));
    if (agent !== undefined && (await awaitsOutdatedPlan(agent, store)))
      await cancelWorkflow(approvalWorkflowId(agent.requestId));
  }
}
