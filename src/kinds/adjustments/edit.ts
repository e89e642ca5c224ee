import { canonicalize } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { Json } from '../../contract/json.ts';
import { createPathTracer } from '../../policy/approval/pair-rows.ts';
import {
  listAddedValues,
  nestAddedValues,
  readNested,
  type ActionValues,
  type AddedValue,
} from '../../policy/dispatch/adjustments.ts';
import type { ReadResult, ValuesParser } from '../read-with.ts';
import {
  listAddedPaths,
  listDifferingValues,
  namePaths,
  parseAsStored,
  parseWithDefaults,
  subtractPaths,
} from './apply.ts';
import { findAdjustments, readAdjustments } from './find.ts';
import { restoreValue } from './stored-value.ts';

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
  const asShown = parseAsStored(parse, before, shown);
  if (!asShown.ok) return asShown;
  const unedited = readAdjustments(parse, before);
  if (!unedited.ok) return unedited;
  const fresh = parse(edited);
  if (!fresh.ok) return fresh;

  const current = findAdjustments(edited, fresh.value);
  const { unaffected, others } = listValuesToKeep(shown, unedited.value, current, createPathTracer(before, edited));
  const parsed = parseWithDefaults(parse, edited, [...unaffected, ...others], fresh.value);
  if (!parsed.ok) return parsed;
  const adjustments = findAdjustments(edited, restoreValue(parsed.value, nestAddedValues(unaffected)));

  const { dropped, added } = listNewFields(edited, adjustments, shown);
  if (dropped.length > 0)
    return {
      ok: false,
      reason: `${namePaths(dropped)} would be left out or renamed, which the request doesn't show. Leave it unchanged, or reject the request.`,
    };

  // A value that the input can set is a default, and the edit has selected another one. Any other is computed.
  const replaced = listReplacedValues(adjustments, shown, unedited.value);
  const probe = parseWithDefaults(parse, edited, replaced, fresh.value);
  const computed = probe.ok ? listDifferingValues(replaced, findAdjustments(edited, probe.value)) : [];
  const unseen = [...added, ...replaced.filter((each) => !computed.includes(each)).map(({ path }) => path)];
  if (unseen.length === 0)
    return { ok: true, value: { ...adjustments, ...(shown.inputs && { inputs: shown.inputs }) } };
  return {
    ok: false,
    reason: `${namePaths(unseen)} would be filled in with a value that you haven't seen. Set it in your edit, or reject the request.`,
  };
}

/**
 * Returns the shown values that the schemas wouldn't fill in today. The `unaffected` ones come out the same with and
 * without the edit. The `others` are generated or computed.
 */
function listValuesToKeep(
  shown: Adjustments,
  unedited: Adjustments,
  edited: Adjustments,
  findOldPath: ReturnType<typeof createPathTracer>,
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
    const matching = byCurrentValue.get(toValueKey(each));
    // A row that moves up must not get the generated ID of the one that was removed.
    const oldPath = findOldPath(path);
    const own = oldPath && byPath.get(canonicalize(oldPath));
    if (matching !== undefined) unaffected.push({ path, value: matching });
    else if (own !== undefined) others.push({ path, value: own });
  }
  return { unaffected, others };
}

/** Returns the fields that only the edited action has adjustments for, unless the approver has cleared or typed them. */
function listNewFields(
  edited: ActionValues,
  adjustments: Adjustments,
  shown: Adjustments,
): Record<'added' | 'dropped', AddedValue['path'][]> {
  const dropped = subtractPaths(adjustments.dropped, shown.dropped, toFieldKey);
  const added = subtractPaths(listAddedPaths(adjustments), listAddedPaths(shown), toFieldKey);
  // A value in both sets was only renamed.
  const typed = new Set(dropped.map((path) => readNested(edited, path)));
  const kept = new Set(['', null, ...added.map((path) => readNested(adjustments.added, path))]);
  return {
    dropped: dropped.filter((path) => !kept.has(readNested(edited, path))),
    added: added.filter((path) => !typed.has(readNested(adjustments.added, path))),
  };
}

/** Returns a shown value for each place where the edit has led to a new one. Generated values are always new. */
function listReplacedValues(adjustments: Adjustments, shown: Adjustments, unedited: Adjustments): AddedValue[] {
  const seen = new Set(listAddedValues(shown.added).map(toValueKey));
  const stable = listAddedValues(unedited.added).filter((each) => seen.has(toValueKey(each)));
  const byField = new Map(stable.map(({ path, value }) => [toFieldKey(path), value]));
  return listAddedValues(adjustments.added).flatMap((each) => {
    const value = byField.get(toFieldKey(each.path));
    return value === undefined || seen.has(toValueKey(each)) ? [] : { path: each.path, value };
  });
}

/** The same for a field in all entries of a list. */
function toFieldKey(path: AddedValue['path']): string {
  return canonicalize(path.filter((name) => !/^\d+$/.test(name)));
}

function toValueKey({ path, value }: AddedValue): string {
  return canonicalize([toFieldKey(path), value]);
}
