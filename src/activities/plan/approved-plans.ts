import type { AgentRecord } from '../../policy/agent/record.ts';
import type { ApprovedPlan, PlanProgress } from '../../policy/plan/state.ts';
import { explainFailure } from '../../policy/plan/step-end.ts';
import type { Store } from '../../store/open.ts';

/** Returns a stage's approved plans, oldest first. Their steps aren't redacted. */
export async function readApprovedPlans(
  { earlierPlans = [], stepList, planProgress }: AgentRecord,
  store: Pick<Store, 'agents' | 'requests'>,
): Promise<ApprovedPlan[]> {
  if (stepList === undefined || planProgress === undefined) return [];
  const plans: ApprovedPlan[] = [];
  for (const { listId, ...progress } of [...earlierPlans, { ...planProgress, listId: stepList.id }]) {
    const listed = await store.agents.listSteps(listId);
    const plan = await addReasons({ ...progress, actionIds: listed.map(({ actionId }) => actionId) }, store);
    plans.push({ ...plan, number: plans.length + 1, steps: listed.map(({ step }) => step) });
  }
  return plans;
}

async function addReasons(
  { failures, ...plan }: PlanProgress & Pick<ApprovedPlan, 'actionIds'>,
  { requests }: Pick<Store, 'requests'>,
): Promise<Omit<ApprovedPlan, 'number' | 'steps'>> {
  if (failures === undefined) return plan;
  const ids = failures.map(({ step }) => plan.actionIds[step - 1] ?? '');
  const states = await requests.listStates({ ids, limit: ids.length });
  const drafts = new Map(states.map(({ requestId, draft }) => [requestId, draft]));
  return { ...plan, failures: failures.map((each, index) => explainFailure(each, drafts.get(ids[index] ?? ''))) };
}
