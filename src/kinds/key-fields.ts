import { canonicalize } from '../contract/canonical.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import { ownValue } from '../values/own-value.ts';

/** `42` and `"42"` are the same invoice. A single field gives the same key as a module that returns it. */
export function joinKeyFields(names: readonly string[], fields: JsonObject): string {
  const texts = names.map((name) => toFieldText(ownValue(fields, name) ?? null));
  return (texts.length === 1 && texts[0]) || JSON.stringify(texts);
}

export function toFieldText(value: Json): string {
  return typeof value === 'string' ? value : canonicalize(value);
}
