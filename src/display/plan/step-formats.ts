import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { ShowField } from '../../judge/rule-line.ts';
import { toRuleInput } from '../../policy/dispatch/ruling.ts';
import { loadPastRules } from '../../rules/file.ts';
import { findFormats } from '../call/formats.ts';

/** Returns how the rules show a step's values. `texts` has the rules by their version. */
export function findStepFormats(
  { action, ruling }: PlanStep,
  context: JsonObject | undefined,
  texts: Readonly<Record<string, string>>,
  madeAtMs: number,
): readonly ShowField[] {
  const text = texts[ruling?.rulesVersion ?? ''];
  if (ruling === undefined || typeof text !== 'string') return [];
  const call = { tool: action.kind, input: toRuleInput(action, ruling.converted), context };
  return findFormats(call, loadPastRules(text).rules, ruling.line, madeAtMs);
}
