import type { ExactPlan, PlanStep } from '../../contract/agent/exact-plan.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import { warnOfSimilarSteps } from '../../policy/plan/compare-steps.ts';
import { citeStep } from '../../policy/plan/corrections.ts';
import { describeResemblance, listDeclined, matchDeclined } from '../../policy/plan/declined-steps.ts';
import type { RecordedStep } from '../../policy/plan/state.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { listStagePredecessors } from '../agent/turn/predecessors.ts';
import { createUnsignedDraft } from '../approval/approval-path.ts';
import { digestForDuplicates } from '../dispatch/duplicate-digests.ts';
import { readApprovedPlans } from './approved-plans.ts';
import { compareWithEarlier } from './compare-earlier.ts';
import { toStepInput, type CorrectedStep, type Correcting } from './correct-step.ts';

type StepsByNumber = Record<string, PlanStep>;

const SEND_BACK = 'Request changes instead.';

/**
 * Adds what depends on other steps and on earlier actions to the newly corrected steps, or returns why one is refused.
 * An edit is also an approval, which accepts a step's warnings, so it must not add one. `kept` are the earlier
 * corrections that stay.
 */
export async function compareCorrectedSteps(
  plan: ExactPlan,
  kept: StepsByNumber,
  corrected: ReadonlyMap<number, CorrectedStep>,
  correcting: Correcting,
): Promise<StepsByNumber | string> {
  const shown = plan.steps.map((step, index) => plan.correctedSteps?.[index + 1] ?? step);
  const next = plan.steps.map((step, index) => corrected.get(index + 1)?.step ?? kept[index + 1] ?? step);
  const [was, is] = [shown, next].map((steps) => warnOfSimilarSteps(steps.map((step) => toRecorded(step, correcting))));
  const repeating = is?.findIndex((warning, index) => warning && warning.text !== was?.[index]?.text) ?? -1;
  if (repeating !== -1) return citeStep(repeating + 1, refuseWarning(is?.[repeating]?.text ?? ''));

  const marked = await markEarlierActions(plan, [...corrected.values()], correcting);
  const steps: StepsByNumber = {};
  for (const [position, number] of [...corrected.keys()].entries()) {
    const [own, proposed, before] = [marked[position], plan.steps[number - 1], shown[number - 1]];
    if (own === undefined || proposed === undefined || before === undefined) continue;
    const similar = is?.[number - 1];
    const step = { ...own, warnings: similar === undefined ? own.warnings : [similar, ...own.warnings] };
    const fault = findSurprise(step, [proposed, before], correcting.editor);
    if (fault !== undefined) return citeStep(number, fault);
    steps[number] = keepPrediction(step, proposed);
  }
  return steps;
}

function toRecorded(step: PlanStep, { agent, deps }: Correcting): RecordedStep {
  const input = step.editable && toStepInput(step, agent, deps);
  const ready = input && parseActionWithItsKind(step.action, step.adjustments);
  const { gists = [], key = step.keyDigest } =
    input && ready?.ok ? digestForDuplicates(createUnsignedDraft(input, step.adjustments, 0), ready, true) : {};
  const origin = { sender: '', proposalId: '' };
  return {
    step,
    gists,
    duplicateOf: [],
    isRepeatable: false,
    needsReason: false,
    ...origin,
    ...omitUndefined({ key }),
  };
}

async function markEarlierActions(
  { objective, before }: ExactPlan,
  corrected: readonly CorrectedStep[],
  { agent, deps: { store } }: Correcting,
): Promise<PlanStep[]> {
  const { spec } = agent;
  const agentIds = [agentWorkflowId(spec.runId, spec.stage.name), ...(await listStagePredecessors(spec, store))];
  const history = {
    actions: await store.agents.listPastActions(agentIds),
    plans: await readApprovedPlans(agent, store),
  };
  const recorded = corrected.map((each) => ({ sender: '', proposalId: '', ...each }));
  const listed = corrected.map(({ step, duplicateOf }) => ({ step, duplicateOf, proposalName: '', actionId: '' }));
  const list = { objective, steps: listed, earlier: [], needsReason: false, ...omitUndefined({ before }) };
  const steps = (await compareWithEarlier(list, recorded, history, store)).steps.map(({ step }) => step);

  const resemblances = matchDeclined(steps, (await store.rejections.listRequests(spec.runId)).flatMap(listDeclined));
  return steps.map((step, index) => ({ ...step, ...omitUndefined({ resembles: resemblances[index] }) }));
}

/** `seen` are the versions of the step that the editor knows. */
function findSurprise(step: PlanStep, seen: readonly PlanStep[], editor: string): string | undefined {
  const known = new Set(seen.flatMap(listWarningTexts));
  const warning = listWarningTexts(step).find((text) => !known.has(text));
  if (warning !== undefined) return refuseWarning(warning);
  if (step.irreversible && !seen.some(({ irreversible }) => irreversible))
    return `With these values, it can't be undone. ${SEND_BACK}`;

  // As with a single action, an edit can't make it need other approvers.
  const { asks, hasNewFacts } = step;
  if (asks === undefined || asks.unlessBy?.includes(editor) || (hasNewFacts && asks.code === 'concern'))
    return undefined;
  const isExpected = seen.some((each) => each.asks?.text === asks.text || each.asks?.code === 'concern');
  return isExpected ? undefined : `${asks.text} ${SEND_BACK}`;
}

function listWarningTexts({ warnings, resembles }: PlanStep): string[] {
  return [...warnings.map(({ text }) => text), ...(resembles ? [describeResemblance(resembles)] : [])];
}

function refuseWarning(text: string): string {
  return `Your edit would add a warning: “${text}” Change it, or request changes instead.`;
}

/** A detector's concern, low confidence and the earlier steps' share of a budget aren't known to this check. */
function keepPrediction(step: PlanStep, { asks }: PlanStep): PlanStep {
  if (step.asks !== undefined || (asks?.code !== 'concern' && asks?.code !== 'budget')) return step;
  return { ...step, asks: { ...asks, isUncertain: true } };
}
