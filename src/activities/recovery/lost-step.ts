import { readExactPlan, readProposedPlan } from '../../contract/agent/exact-plan.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import type { RecoverableOutcome } from '../../contract/dispatch/usage.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';
import { nameStepProposal } from '../../policy/plan/recording.ts';
import type { LostProposal } from '../../store/agent/earlier-actions.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RecoveryDeps } from './recovery-deps.ts';

interface RebuiltStep {
  readonly draft: Pick<DraftState, 'step' | 'adjustments' | 'edited'>;
  readonly input?: Pick<DispatchInput, 'action' | 'requester' | 'stage'>;
  readonly proposal?: LostProposal;
}

/** Reads what a lost step was from its plan, which ended earlier and is therefore recovered first. */
export async function rebuildStep(
  { step: copy, kind, run, edited }: RecoverableOutcome,
  { requests }: RecoveryDeps['store'],
  summary = kind,
): Promise<RebuiltStep | undefined> {
  if (copy === undefined) return undefined;
  const { planId, number } = copy;
  const question = (await requests.get(planId))?.state.question;
  const { steps = [], number: planNumber } = readExactPlan(question?.approval.action) ?? {};
  const listed = steps[number - 1];
  const step = { planId, number, title: listed?.title ?? summary };
  // Temporal's retention may have deleted the plan.
  if (question?.subject.stage === undefined || listed === undefined) return { draft: { step } };

  const { stage } = question.subject;
  const { action, digest, adjustments } = listed;
  // A corrected step keeps the name of the agent's version.
  const proposed = readProposedPlan(question.approval.action)?.steps ?? [];
  const name = nameStepProposal(proposed[number - 1] ?? listed, proposed.slice(0, number - 1), planNumber);
  return {
    draft: { step, ...omitUndefined({ adjustments, edited }) },
    input: { action, stage, requester: question.approval.terms.requester },
    proposal: { agentId: agentWorkflowId(run, stage), name, digest },
  };
}
