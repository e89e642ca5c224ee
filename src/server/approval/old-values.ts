import type { Json } from '../../contract/json.ts';
import { readAtPath } from '../../contract/value-path.ts';
import type { OldValue } from '../../judge/display/shown-values.ts';
import { isRecord } from '../../values/own-value.ts';

/** Returns whether a value can be compared member by member. A list that has lost records can't. */
export function hasPairedMembers(value: Json, old: Json | undefined): boolean {
  if (isRecord(value)) return Object.keys(value).length > 0 && (old === undefined || isRecord(old));
  if (!Array.isArray(value) || !Array.isArray(old) || value.length === 0 || !value.every(isRecord)) return false;
  const ids = new Set(value.map(readId));
  return old.length <= value.length && old.every((item) => ids.has(readId(item)));
}

/** Records in a list are paired by their `id`, or else by position. */
export function findOldMember(was: OldValue | undefined, parent: Json, name: string): OldValue | undefined {
  if (was === undefined) return undefined;
  const id = Array.isArray(parent) ? readId(parent[Number(name)]) : undefined;
  if (id !== undefined && Array.isArray(was.value)) return { value: was.value.find((item) => readId(item) === id) };
  return { value: readAtPath(was, ['value', name]) };
}

function readId(item: Json | undefined): Json | undefined {
  return isRecord(item) ? item['id'] : undefined;
}
