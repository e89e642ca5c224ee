import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import { warnOfUnlisted } from '../../policy/dispatch/identical-text.ts';
import { listNamedInPlan } from '../../policy/dispatch/identical.ts';
import type { PlanRequest } from '../../policy/plan/requested-plan.ts';
import type { Store } from '../../store/open.ts';

/** Returns, for each step of a waiting plan, what other runs have planned or done since its list was made. */
export async function warnOfRepeats(
  { requestId, action }: PlanRequest,
  { agents, identicalActions }: Pick<Store, 'agents' | 'identicalActions'>,
): Promise<(string | undefined)[] | undefined> {
  const { run, stage } = action.target;
  if (typeof run !== 'string' || typeof stage !== 'string') return undefined;
  const agentId = agentWorkflowId(run, stage);
  const agent = await agents.get(agentId);
  if (agent?.requestId !== requestId || agent.spec.dryRun) return undefined;

  const identical = await identicalActions.mapForList(agentId, agent);
  return (await agents.getUnapprovedList(agent))?.steps.map((listed) => {
    const named = listNamedInPlan(listed);
    return warnOfUnlisted((identical.get(listed.actionId) ?? []).filter(({ actionId }) => !named.includes(actionId)));
  });
}

/** An action that was waiting when the list was made may have run since, or been rejected. */
export function updateRepeats(step: PlanStep, text: string | undefined): PlanStep {
  const warnings = step.warnings.filter(({ isWaiting }) => isWaiting !== true);
  return { ...step, warnings: text === undefined ? warnings : [{ code: 'possible_duplicate', text }, ...warnings] };
}
