import type { InboxItem } from '../../client.ts';
import type { Action } from '../../contract/action.ts';
import { readExactPlan, readProposedPlan } from '../../contract/agent/exact-plan.ts';
import type { JsonObject } from '../../contract/json.ts';
import { shortenValue } from '../../display/call/shown-values.ts';
import { describeOldValue, findOldValues, findOutdatedFields } from '../../display/plan/old-values.ts';
import { previewEditedAction } from '../../policy/approval/decide.ts';
import { correctAction, traceCorrection } from '../../policy/plan/corrections.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { usageError } from '../errors.ts';

/** An edit is also an approval, so a warning after it could come too late. */
export function refuseOldValues(item: InboxItem, edits: JsonObject): void {
  const isPlan = readExactPlan(item.action) !== undefined;
  const sentences = isPlan ? describeOldSteps(item.action, edits) : describeOldFields(item, edits);
  if (sentences.length === 0) return;
  throw usageError(`Nothing was approved. ${escapeControls(sentences.join(' '))}`, {
    field: 'edit',
    hint: `Correct that too${isPlan ? ', or skip the step' : ''}. If it should stay as it is, add --keep-old-values.`,
  });
}

function describeOldFields({ action, inCents = [] }: InboxItem, edits: JsonObject): string[] {
  return findOutdatedFields(previewEditedAction(action, edits), action.payload, [...inCents]).map(
    ({ path, editedPath, text }) => `${path} still has “${shortenValue(text)}”, which you changed in ${editedPath}.`,
  );
}

function describeOldSteps(action: Action, edits: JsonObject): string[] {
  const plan = readProposedPlan(previewEditedAction(action, edits));
  const shown = readExactPlan(action);
  if (plan === undefined || shown === undefined || edits['corrections'] === undefined) return [];
  const steps = plan.steps.map((step, index) => {
    const values = plan.corrections?.[index + 1];
    const corrected = correctAction(step, values);
    return values === undefined ? step : { ...step, action: corrected, ...traceCorrection(step, corrected) };
  });
  const known = findOldValues(shown.steps, shown.skip).map((each) => JSON.stringify(each));
  const found = findOldValues(steps, plan.skip).filter((each) => !known.includes(JSON.stringify(each)));
  return found.map((each) => `Step ${each.number} ${describeOldValue(each)}`);
}
