import { readClarifiedPlans } from '../../../agent-runtime/clarified-plans.ts';
import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import { selectTicked } from '../../../contract/agent/exact-plan.ts';
import type { Store } from '../../../store/open.ts';
import { listStageActions } from './predecessors.ts';

/** An ID isn't invented if it comes from a check or a receipt, or if a person has written or approved it. */
export async function listToldData(id: string, spec: AgentRunInput, store: Store): Promise<unknown[]> {
  const { plan, stepList, planProgress, feedback, comments = [] } = (await store.agents.get(id)) ?? {};
  const instructions = await readClarifiedPlans(spec.runId, store);
  const earlier = await listStageActions(id, spec, store);
  return [
    spec.stage.plan?.approval && plan,
    planProgress && selectTicked(stepList?.steps ?? [], planProgress.skip).map(({ step }) => step.action),
    feedback?.message,
    instructions.map(({ objective, adjustments, scope }) => [objective, adjustments, scope]),
    earlier.map(({ receipt, reason }) => [receipt, reason]),
    [...comments, ...earlier.flatMap((action) => action.comments ?? [])].map(({ text }) => text),
  ];
}
