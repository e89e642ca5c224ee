import type { Json, JsonObject } from '../../contract/json.ts';
import type { EditPath } from '../../policy/approval/edit-paths.ts';
import { isRecordList, pairRows } from '../../policy/approval/pair-rows.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';

export interface ChangedRow {
  readonly is: 'removed' | 'added';
  readonly list: EditPath;
  /** In the old list for a removed row, and in the new list for an added one. */
  readonly index: number;
  readonly row: JsonObject;
}

/**
 * Separates the rows that were removed or added from all other changes. `aligned` has only those other changes, so its
 * rows are where they were, and can be compared with the old ones by position.
 */
export function separateChangedRows(
  before: JsonObject,
  after: JsonObject,
): { aligned: JsonObject; rows: ChangedRow[] } {
  const rows: ChangedRow[] = [];

  function align(old: Json | undefined, now: Json, path: EditPath): Json {
    if (isRecordList(old) && isRecordList(now)) return alignList(old, now, path);
    if (!isRecord(old) || !isRecord(now)) return now;
    return Object.fromEntries(
      Object.entries(now).map(([name, value]) => [name, align(ownValue(old, name), value, [...path, name])]),
    );
  }

  function alignList(old: readonly JsonObject[], now: readonly JsonObject[], list: EditPath): Json {
    const origins = pairRows(old, now);
    const kept = new Map<number, JsonObject>();
    const added: ChangedRow[] = [];
    let previous = -1;
    for (const [index, row] of now.entries()) {
      const origin = origins[index] ?? -1;
      // A row that has moved counts as removed and added, or its move would go unmarked.
      if (origin > previous) kept.set(origin, row);
      else added.push({ is: 'added', list, index, row });
      previous = Math.max(previous, origin);
    }
    const aligned = old.map((row, index) => {
      if (!kept.has(index)) rows.push({ is: 'removed', list, index, row });
      return align(row, kept.get(index) ?? row, [...list, String(index)]);
    });
    rows.push(...added);
    return aligned;
  }

  return { aligned: align(before, after, []) as JsonObject, rows };
}
