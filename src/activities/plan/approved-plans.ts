import { readExactPlan } from '../../contract/agent/exact-plan.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ApprovedPlan } from '../../policy/plan/state.ts';
import type { Store } from '../../store/open.ts';

/** Returns a stage's approved plans, oldest first. Retention keeps their requests as long as the agent's record. */
export async function readApprovedPlans(
  agent: AgentRecord,
  { requests }: Pick<Store, 'requests'>,
): Promise<ApprovedPlan[]> {
  const { earlierPlans = [], stepList, planProgress } = agent;
  if (stepList === undefined || planProgress === undefined) return [];

  const plans: ApprovedPlan[] = [];
  for (const plan of earlierPlans) {
    const action = (await requests.get(plan.requestId))?.state.question?.approval.action;
    const listed = readExactPlan(action)?.steps ?? [];
    const steps = listed.map((step, index) => ({ ...step, action: plan.unredacted?.[index + 1] ?? step.action }));
    plans.push({ ...plan, number: plans.length + 1, steps });
  }
  const steps = stepList.steps.map(({ step }) => step);
  const actionIds = stepList.steps.map(({ actionId }) => actionId);
  return [...plans, { ...planProgress, number: plans.length + 1, steps, actionIds }];
}
