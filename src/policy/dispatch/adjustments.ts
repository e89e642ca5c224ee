import type { Action } from '../../contract/action.ts';
import { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';

export type ActionValues = Pick<Action, 'target' | 'payload'>;

export interface AddedValue {
  readonly path: readonly string[];
  readonly value: Json;
}

export function listAddedValues(added: JsonObject, parent: readonly string[] = []): AddedValue[] {
  return Object.entries(added).flatMap(([name, value]) => {
    const path = [...parent, name];
    return isRecord(value) && Object.keys(value).length > 0 ? listAddedValues(value, path) : { path, value };
  });
}

/** The inverse of `listAddedValues`. */
export function nestAddedValues(values: readonly AddedValue[]): JsonObject {
  const root: JsonObject = {};
  for (const { path, value } of values) {
    let parent = root;
    for (const [index, name] of path.entries()) {
      const member = index === path.length - 1 ? value : (ownValue(parent, name) ?? {});
      // An assignment to `__proto__` would set the prototype.
      Object.defineProperty(parent, name, { value: member, enumerable: true, writable: true, configurable: true });
      if (isRecord(member)) parent = member;
    }
  }
  return root;
}

export function readNested(data: unknown, path: readonly string[]): unknown {
  return path.reduce((parent, name) => (parent as Record<string, unknown> | undefined)?.[name], data);
}

/** Fills in what's missing or null. A value that a schema has reshaped stays as it was proposed. */
export function withAddedValues<Values extends ActionValues>(values: Values, added: JsonObject = {}): Values {
  return mergeValues(values, added) as Values;
}

/** Adds the run's inputs to the target, which approvers can't edit. */
export function withRunInputs<Values extends { readonly target: unknown }>(
  values: Values,
  { inputs }: Partial<Adjustments> = {},
): Values {
  return inputs === undefined ? values : { ...values, target: { ...(values.target as object), ...inputs } };
}

function mergeValues(given: Json | undefined, added: Json): Json {
  if (!isRecord(added)) return given ?? added;
  if (Array.isArray(given))
    return given.map((entry, index) => (index in added ? mergeValues(entry, added[index] ?? null) : entry));
  if (!isRecord(given)) return given ?? added;
  const merged = Object.entries(added).map(
    ([name, value]) => [name, mergeValues(ownValue(given, name), value)] as const,
  );
  return { ...given, ...Object.fromEntries(merged) };
}

/** Returns the field of a request's context that shows adjustments, if there are any. */
export function toAdjustmentsField(adjustments: Adjustments | undefined): JsonObject {
  if (adjustments === undefined) return {};
  const { added, dropped, inputs } = adjustments;
  const isEmpty = Object.keys(added).length === 0 && dropped.length === 0 && inputs === undefined;
  return isEmpty ? {} : { schemaAdjustments: adjustments };
}

export function readAdjustmentsField(context: JsonObject): Adjustments {
  return Adjustments.safeParse(context['schemaAdjustments']).data ?? { added: {}, dropped: [] };
}
