import type { Action } from '../../contract/action.ts';
import { readProposedPlan, type PlanStep } from '../../contract/agent/exact-plan.ts';
import type { Edits } from '../../contract/approval/terms.ts';
import { digestOf } from '../../contract/canonical.ts';
import { renderTitle } from '../../judge/title.ts';
import { applyEditsToPayload, previewEditedAction } from '../../policy/approval/decide.ts';
import { mayBeConverted } from '../../policy/approval/ruled-request.ts';
import { toRuleInput } from '../../policy/dispatch/ruling.ts';
import { correctAction, listUncheckedSteps, traceCorrection } from '../../policy/plan/corrections.ts';
import { loadPastRules } from '../../rules/file.ts';
import type { Store } from '../../store/open.ts';
import { nameToolInWords } from '../../values/label.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { checkActionForApproval } from '../dispatch/admission.ts';
import { adjustCorrection } from './correct-step.ts';

/** Returns a plan as an approver's edits would leave it, as far as a process can tell that looks nothing up. */
export async function previewPlanEdits(action: Action, edits: Edits, { rules }: Pick<Store, 'rules'>): Promise<Action> {
  const edited = previewEditedAction(action, edits);
  const plan = readProposedPlan(edited);
  const unchecked = plan === undefined ? [] : listUncheckedSteps(plan);
  if (plan === undefined || unchecked.length === 0) return edited;

  const texts = await rules.mapTexts(plan.steps.flatMap(({ ruling }) => ruling?.rulesVersion ?? []));
  const correctedSteps = { ...plan.correctedSteps };
  for (const number of unchecked) {
    const [proposed, values] = [plan.steps[number - 1], plan.corrections?.[number]];
    if (proposed === undefined || values === undefined) delete correctedSteps[number];
    else correctedSteps[number] = previewStep(proposed, correctedSteps[number] ?? proposed, values, texts);
  }
  return applyEditsToPayload(edited, { correctedSteps });
}

function previewStep(proposed: PlanStep, shown: PlanStep, edits: Edits, texts: Record<string, string>): PlanStep {
  const action = correctAction(proposed, edits);
  const { adjustments } = adjustCorrection(shown, action);
  const admitted = checkActionForApproval(action, adjustments);
  const read = admitted.ok ? admitted.ready.readInput() : undefined;
  const converted = read?.ok === true ? read.value.converted : guessConverted(shown, action);
  const ruling = shown.ruling && converted && { ...shown.ruling, converted };

  const text = texts[ruling?.rulesVersion ?? ''];
  const line =
    text === undefined ? undefined : loadPastRules(text).rules.lines.find((each) => each.line === ruling?.line);
  const ruledTitle = line && renderTitle(line, { tool: action.kind, input: toRuleInput(action, converted) });
  const { irreversible, warnings, item, editable, inCents, session, undo, reason, asks } = shown;
  return {
    title: ruledTitle ?? (admitted.ok ? admitted.summary : nameToolInWords(action.kind)),
    action,
    digest: digestOf(action),
    irreversible,
    warnings,
    ...traceCorrection(proposed, action),
    ...omitUndefined({ item, editable, inCents, session, undo, reason, asks, adjustments, ruling }),
  };
}

/** Without the kind's schemas, a value that they convert can only be shown as it was typed. */
function guessConverted({ action: old, ruling }: PlanStep, action: Action): Edits | undefined {
  if (ruling === undefined) return undefined;
  const changed = Object.keys(action.payload).filter(
    (name) => digestOf(action.payload[name] ?? null) !== digestOf(old.payload[name] ?? null),
  );
  const isConverted = (name: string): boolean =>
    Object.hasOwn(ruling.converted, name) && mayBeConverted({ action: old, converted: ruling.converted }, [name]);
  if (changed.some(isConverted)) return undefined;
  return Object.fromEntries(Object.entries(ruling.converted).filter(([name]) => !changed.includes(name)));
}
