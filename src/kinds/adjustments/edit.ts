import { canonicalize } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { Json } from '../../contract/json.ts';
import {
  listAddedValues,
  nestAddedValues,
  type ActionValues,
  type AddedValue,
} from '../../policy/dispatch/adjustments.ts';
import type { ReadResult, ValuesParser } from '../read-with.ts';
import {
  describeChangedFields,
  listAddedPaths,
  listDifferingValues,
  namePaths,
  parseWithDefaults,
  refuseChangedSchema,
  subtractPaths,
} from './apply.ts';
import { findAdjustments, readAdjustments } from './find.ts';

/**
 * Returns the adjustments of an edited action. Defaults keep the values that the approver saw, while computed values
 * follow the edit. Since an edit is also an approval, it fails if it needs an adjustment that the request didn't show.
 */
export function adjustEdit(
  parse: ValuesParser,
  before: ActionValues,
  edited: ActionValues,
  shown: Adjustments,
): ReadResult<Adjustments> {
  const unedited = readAdjustments(parse, before);
  if (!unedited.ok) return unedited;
  const change = describeChangedFields(shown, unedited.value);
  if (change !== undefined) return refuseChangedSchema(change);
  const fresh = parse(edited);
  if (!fresh.ok) return fresh;

  const { unaffected, others } = listValuesToKeep(shown, unedited.value, findAdjustments(edited, fresh.value));
  const parsed = parseWithDefaults(parse, edited, [...unaffected, ...others], fresh.value);
  if (!parsed.ok) return parsed;
  const { added, dropped } = findAdjustments(edited, parsed.value);
  const adjustments = { added: nestAddedValues([...listAddedValues(added), ...unaffected]), dropped };
  const reason = explainUnseen(adjustments, shown);
  return reason === undefined ? { ok: true, value: adjustments } : { ok: false, reason };
}

/**
 * Returns the shown values that the schemas wouldn't fill in today. The `unaffected` ones come out the same with and
 * without the edit. The `others` are generated or computed.
 */
function listValuesToKeep(
  shown: Adjustments,
  unedited: Adjustments,
  edited: Adjustments,
): Record<'unaffected' | 'others', AddedValue[]> {
  const outdated = listDifferingValues(listAddedValues(shown.added), unedited);
  const byPath = new Map(outdated.map(({ path, value }) => [canonicalize(path), value]));
  // This also finds the default for an entry that the edit has added to a list.
  const byCurrentValue = new Map<string, Json | undefined>(
    listAddedValues(unedited.added).map((each) => [toValueKey(each), byPath.get(canonicalize(each.path))]),
  );

  const unaffected: AddedValue[] = [];
  const others: AddedValue[] = [];
  for (const each of listAddedValues(edited.added)) {
    const { path } = each;
    const [matching, samePlace] = [byCurrentValue.get(toValueKey(each)), byPath.get(canonicalize(path))];
    if (matching !== undefined) unaffected.push({ path, value: matching });
    else if (samePlace !== undefined) others.push({ path, value: samePlace });
  }
  return { unaffected, others };
}

function explainUnseen(adjustments: Adjustments, shown: Adjustments): string | undefined {
  const dropped = subtractPaths(adjustments.dropped, shown.dropped, toFieldKey);
  if (dropped.length > 0) return `${namePaths(dropped)} would be ignored. Leave that out of your edit.`;
  const added = subtractPaths(listAddedPaths(adjustments), listAddedPaths(shown), toFieldKey);
  if (added.length === 0) return undefined;
  return `${namePaths(added)} would be filled in with a value that you haven't seen. Set it in your edit, or reject the request.`;
}

/** The same for a field in all entries of a list. */
function toFieldKey(path: AddedValue['path']): string {
  return canonicalize(path.filter((name) => !/^\d+$/.test(name)));
}

function toValueKey({ path, value }: AddedValue): string {
  return canonicalize([toFieldKey(path), value]);
}
