import type { Action } from '../../contract/action.ts';
import { findBuiltIn } from '../../contract/dispatch/kinds.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { CallState } from '../call/call-state.ts';

/** What an action stores about the rules that have judged it. The shared fields mean the same as for a tool call. */
export interface ActionRuling extends Pick<
  CallState,
  'rule' | 'line' | 'lines' | 'rulesVersion' | 'rules' | 'contextDigest' | 'shownFacts'
> {
  readonly verdict: 'allow' | 'ask' | 'deny';
  /** The fields that the kind's schemas added or changed, with the values that the rules read. */
  readonly converted: JsonObject;
}

/** Returns what rules read as `input`. */
export function toRuleInput({ target, payload }: Action, converted: JsonObject = {}): JsonObject {
  return { ...target, ...payload, ...converted };
}

/** Returns what the ledger records of a ruling. */
export function citeActionRuling({
  verdict,
  rule,
  line,
  rulesVersion,
  contextDigest,
  converted,
}: ActionRuling): JsonObject {
  return omitUndefined({ verdict, rule, line, rulesVersion, contextDigest, converted });
}

export function explainUnlistedKind(kind: string): string {
  if (findBuiltIn(kind) !== undefined)
    return `"approval: rules" only works for your own kinds, and ${kind} is built in. Name the approvers instead.`;
  return `"approval: rules" needs ${kind} in rules.kinds of the configuration file. Add it there, or name the approvers.`;
}

export function explainRemovedKind(kind: string, role: 'worker' | 'executor'): string {
  return `This action is subject to the rules, but the ${role}'s configuration doesn't list ${kind} in rules.kinds.`;
}
