import { readExactPlan } from '../../contract/agent/exact-plan.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ApprovedPlan, EarlierPlan } from '../../policy/plan/state.ts';
import { explainFailure } from '../../policy/plan/step-end.ts';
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
    plans.push({ ...(await addReasons(plan, { requests })), number: plans.length + 1, steps });
  }
  const steps = stepList.steps.map(({ step }) => step);
  const actionIds = stepList.steps.map(({ actionId }) => actionId);
  const latest = await addReasons({ ...planProgress, actionIds }, { requests });
  return [...plans, { ...latest, number: plans.length + 1, steps }];
}

async function addReasons(
  { failures, ...plan }: EarlierPlan,
  { requests }: Pick<Store, 'requests'>,
): Promise<Omit<ApprovedPlan, 'number' | 'steps'>> {
  if (failures === undefined) return plan;
  const ids = failures.map(({ step }) => plan.actionIds[step - 1] ?? '');
  const states = await requests.listStates({ ids, limit: ids.length });
  const drafts = new Map(states.map(({ requestId, draft }) => [requestId, draft]));
  return { ...plan, failures: failures.map((each, index) => explainFailure(each, drafts.get(ids[index] ?? ''))) };
}
