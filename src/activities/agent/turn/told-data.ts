import { readClarifiedPlans } from '../../../agent-runtime/clarified-plans.ts';
import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import { selectTicked } from '../../../contract/agent/exact-plan.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import type { Store } from '../../../store/open.ts';
import { readApprovedPlans } from '../../plan/approved-plans.ts';
import { findInheritedReads, findShownChanges } from '../../plan/plan-reads.ts';
import { listStageActions } from './predecessors.ts';

/** An ID isn't invented if it comes from a check, a receipt or a recheck, or if a person has written or approved it. */
export async function listToldData(id: string, spec: AgentRunInput, store: Store): Promise<unknown[]> {
  const agent = await store.agents.get(id);
  const { plan, feedback, comments = [], answers = [] } = agent ?? {};
  const approved = agent === undefined ? [] : await readApprovedPlans(agent, store);
  const instructions = await readClarifiedPlans(spec.runId, store);
  const earlier = await listStageActions(id, spec, store);
  return [
    spec.stage.plan?.approval && plan,
    approved.flatMap(({ steps, skip }) => selectTicked(steps, skip)).map(({ action }) => action),
    feedback?.message,
    instructions.map(({ objective, adjustments, scope }) => [objective, adjustments, scope]),
    earlier.map(({ receipt, reason }) => [receipt, reason]),
    [...comments, ...earlier.flatMap((action) => action.comments ?? [])].map(({ text }) => text),
    answers.map(({ answer }) => answer),
    agent && (await findShownChanges(agent, store))?.map(({ text }) => text),
    agent && (await listBehindLastList(agent, store)),
  ];
}

/** A revision copies its IDs from a list that never ran. One that was made up there must stay marked. */
async function listBehindLastList(agent: AgentRecord, store: Store): Promise<unknown[]> {
  const { reads = [] } = (await findInheritedReads(agent, store)) ?? {};
  const steps = (await store.agents.getUnapprovedList(agent))?.steps.map(({ step }) => step) ?? [];
  const supported = steps.filter(({ warnings }) => warnings.every(({ code }) => code !== 'unseen_id'));
  return [
    reads.filter(({ outcome }) => outcome === 'read').map(({ text }) => text),
    supported.map(({ action }) => action),
  ];
}
