import { canonicalize } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { readAtPath } from '../../contract/value-path.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import type { EditPath } from './edit-paths.ts';

/** For each row of a changed list, its index in the old list, or undefined if it's new. */
export type RowOrigins = (number | undefined)[];

// Comparing each of thousands of changed rows with all others takes seconds.
const MAX_CANDIDATES = 100;

export function isRecordList(value: Json | undefined): value is JsonObject[] {
  return Array.isArray(value) && value.every(isRecord);
}

/** An edit replaces a whole list, so only the values say which rows were removed, changed or moved. */
export function pairRows(old: readonly Json[], now: readonly Json[]): RowOrigins {
  const origins = pairEqualRows(old, now);
  const taken = new Set(origins);
  // A changed row can only come from between its unchanged neighbours.
  for (let start = 0; start < now.length; start += 1) {
    if (origins[start] !== undefined) continue;
    const oldStart = (origins[start - 1] ?? -1) + 1;
    let [end, oldEnd] = [start, oldStart];
    while (end < now.length && origins[end] === undefined) end += 1;
    while (oldEnd < old.length && !taken.has(oldEnd)) oldEnd += 1;
    for (const [from, to] of pairSimilarRows(old.slice(oldStart, oldEnd), now.slice(start, end)))
      origins[start + to] = oldStart + from;
    start = end;
  }
  return origins;
}

/** Returns a function that finds where a value was before an edit. A value in a new row was nowhere. */
export function createPathTracer(before: object, after: object): (path: EditPath) => EditPath | undefined {
  const paired = new Map<Json, RowOrigins>();
  return (path) => {
    const oldPath: string[] = [];
    for (const [depth, name] of path.entries()) {
      const [old, now] = [readAtPath(before, oldPath), readAtPath(after, path.slice(0, depth))];
      if (Array.isArray(old) && Array.isArray(now)) {
        if (!paired.has(now)) paired.set(now, pairRows(old, now));
        const origin = paired.get(now)?.[Number(name)];
        if (origin === undefined) return undefined;
        oldPath.push(String(origin));
      } else {
        oldPath.push(name);
      }
    }
    return oldPath;
  };
}

function pairEqualRows(old: readonly Json[], now: readonly Json[]): RowOrigins {
  const [oldKeys, keys] = [old.map(canonicalize), now.map(canonicalize)];
  const isInPlace = (index: number): boolean => old.length === now.length && oldKeys[index] === keys[index];
  const unused = new Map<string, number[]>(oldKeys.map((key) => [key, []]));
  for (const [index, key] of oldKeys.entries()) if (!isInPlace(index)) unused.get(key)?.push(index);

  let previous = -1;
  return keys.map((key, index) => {
    const candidates = isInPlace(index) ? [index] : (unused.get(key) ?? []);
    const following = candidates.findIndex((each) => each > previous);
    const [origin] = candidates.splice(Math.max(following, 0), 1);
    previous = origin ?? previous;
    return origin;
  });
}

/** Gives each row of the shorter list a partner in the longer one, and keeps their order. */
function pairSimilarRows(old: readonly Json[], now: readonly Json[]): [from: number, to: number][] {
  if (old.length < now.length) return pairSimilarRows(now, old).map(([to, from]) => [from, to]);
  let first = 0;
  return now.map((row, index) => {
    const end = Math.min(old.length - now.length + index + 1, first + MAX_CANDIDATES);
    const scores = old.slice(first, end).map((candidate) => scoreSimilarity(candidate, row));
    const origin = first + scores.indexOf(Math.max(...scores));
    first = origin + 1;
    return [origin, index];
  });
}

const ID_SCORE = 1_000;

/** The same ID or address says more about two rows than the same quantity. */
function scoreSimilarity(a: Json | undefined, b: Json | undefined): number {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) {
    if (a !== b) return 0;
    return typeof a === 'string' ? a.length + 1 : 1;
  }
  const scores = Object.entries(a).map(
    ([name, value]) => scoreSimilarity(value, ownValue(b as JsonObject, name)) * (name === 'id' ? ID_SCORE : 1),
  );
  return scores.reduce((sum, score) => sum + score, 0);
}
