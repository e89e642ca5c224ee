import type { Action } from '../contract/action.ts';
import type { Adjustments } from '../contract/dispatch/adjustments.ts';
import type { JsonObject } from '../contract/json.ts';
import { findChanges } from '../policy/call/call-request.ts';
import { toRuleInput } from '../policy/dispatch/ruling.ts';
import { isRecord } from '../values/own-value.ts';
import { redactSecretsIn } from '../values/secrets.ts';
import { listRedactedValues } from './adjustments/find.ts';
import { toStoredValue } from './adjustments/stored-value.ts';
import type { ReadResult } from './read-with.ts';

export interface RuleInput {
  /** What `execute` gets as its target and payload, merged into one JSON object. */
  readonly input: JsonObject;
  /** The fields of `input` that the schemas have added or changed, without the action's secrets. */
  readonly converted: JsonObject;
}

/** Returns what rules read of an action. Fails if a rule could mean another value for a field than `execute` gets. */
export function readRuleInput(
  action: Action,
  parsed: { readonly target: unknown; readonly payload: unknown },
  adjustments: Adjustments | undefined,
): ReadResult<RuleInput> {
  const [target, payload] = [toStoredValue(parsed.target), toStoredValue(parsed.payload)];
  if (!isRecord(target) || !isRecord(payload))
    return refuse(`the schemas of ${action.kind} don't return objects that can be written as JSON`);
  const inBoth = Object.keys(target).find((name) => Object.hasOwn(payload, name));
  if (inBoth !== undefined) return refuse(`${JSON.stringify(inBoth)} is in both its target and its payload`);
  const dropped = adjustments?.dropped[0];
  if (dropped !== undefined)
    return refuse(`${action.kind} doesn't keep the field ${JSON.stringify(dropped.join('.'))}`);

  const input = { ...target, ...payload };
  const given = toRuleInput(action);
  const changed = findChanges(given, input);
  const converted =
    changed === undefined ? {} : toStoredValue(changed, listRedactedValues(given, redactSecretsIn(given)));
  return { ok: true, value: { input, converted: converted as JsonObject } };
}

function refuse(cause: string): ReadResult<never> {
  return { ok: false, reason: `The rules can't judge this action, because ${cause}.` };
}
