import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { ownValue } from '../../values/own-value.ts';

/**
 * Returns whether a payload looks like the corrected version of an invalid one: it changes a single field, or keeps every
 * value. Without a target, nothing else tells a second try at one email from an email to someone else.
 */
export function isCorrectedPayload(invalid: JsonObject, later: JsonObject): boolean {
  const read = (payload: JsonObject, name: string): string => canonicalize(ownValue(payload, name) ?? null);
  const changed = Object.keys({ ...invalid, ...later }).filter((name) => read(invalid, name) !== read(later, name));
  const values = new Set(Object.keys(later).map((name) => read(later, name)));
  return changed.length <= 1 || Object.keys(invalid).every((name) => values.has(read(invalid, name)));
}
