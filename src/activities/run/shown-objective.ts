import { findLatestPlanForAgent, readClarifiedPlans } from '../../agent-runtime/clarified-plans.ts';
import type { AgentRunInput } from '../../contract/agent/agent.ts';
import { redactRendered } from '../../policy/run/label.ts';
import type { Store } from '../../store/open.ts';

/** Returns an agent's objective for approvers: redacted, and after any redirect. */
export async function readShownObjective(
  { runId, stage, inputs }: AgentRunInput,
  store: Pick<Store, 'ledger' | 'runs'>,
): Promise<string> {
  const instructions = findLatestPlanForAgent(await readClarifiedPlans(runId, store), stage.agent.id, stage.name);
  const { variables = {} } = (await store.runs.get(runId)) ?? {};
  return redactRendered(instructions?.objective.trim() || stage.agent.objective, { inputs, variables });
}
