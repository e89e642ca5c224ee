import { isDeepStrictEqual } from 'node:util';
import { canonicalize } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import { truncate } from '../../contract/text.ts';
import {
  listAddedValues,
  nestAddedValues,
  readNested,
  withAddedValues,
  type ActionValues,
  type AddedValue,
} from '../../policy/dispatch/adjustments.ts';
import { isRedacted } from '../../values/secrets.ts';
import type { ReadResult, ValuesParser } from '../read-with.ts';
import { findAdjustments } from './find.ts';
import { restoreValue } from './stored-value.ts';

/**
 * Parses an action so that it has the stored adjustments, even if a default is generated or has changed since. Fails if
 * the schemas now add or drop other fields.
 */
export function parseAsStored<Output>(
  parse: ValuesParser<Output>,
  given: ActionValues,
  { inputs: _inputs, ...stored }: Adjustments,
): ReadResult<Output> {
  const fresh = parse(given);
  if (!fresh.ok) return fresh;
  const current = findAdjustments(given, fresh.value);
  const change = describeChangedFields(stored, current);
  if (change !== undefined) return refuseChangedSchema(change);
  const storedValues = listAddedValues(stored.added);
  const differing = listDifferingValues(storedValues, current);
  if (differing.length === 0) return fresh;

  const parsed = parseWithDefaults(parse, given, differing, fresh.value);
  if (!parsed.ok) return refuseChangedSchema(`it no longer accepts a value that it filled in (${parsed.reason})`);
  const computed = findAdjustments(given, parsed.value);
  const remaining = listDifferingValues(storedValues, computed);
  const isComputedBySchema = remaining.length === 0 && !isRedacted(differing);
  if (isComputedBySchema && describeChangedFields(stored, computed) === undefined) return parsed;

  // This compares the whole output's digest too: an amount that was converted with today's default currency must not run
  // with the stored currency.
  const value = restoreValue(parsed.value, nestAddedValues(remaining)) as Output;
  if (canonicalize(findAdjustments(given, value)) === canonicalize(stored)) return { ok: true, value };
  return {
    ok: false,
    reason: `The kind's schema now gives another value for ${namePaths(differing.map(({ path }) => path))}, and the recorded one can't be restored. If that value is different every time, generate it in the kind's "execute" instead.`,
  };
}

function refuseChangedSchema(change: string): ReadResult<never> {
  return { ok: false, reason: `The kind's schema has changed since the action was proposed: ${change}.` };
}

function describeChangedFields(stored: Adjustments, current: Adjustments): string | undefined {
  const [wasAdded, isAdded] = [listAddedPaths(stored), listAddedPaths(current)];
  const changes = [
    ['now fills in', subtractPaths(isAdded, wasAdded)],
    ['no longer fills in', subtractPaths(wasAdded, isAdded)],
    ['now drops', subtractPaths(current.dropped, stored.dropped)],
    ['no longer drops', subtractPaths(stored.dropped, current.dropped)],
  ] as const;
  const texts = changes.filter(([, paths]) => paths.length > 0).map(([verb, paths]) => `${verb} ${namePaths(paths)}`);
  return texts.length === 0 ? undefined : `it ${texts.join(', and ')}`;
}

type Path = AddedValue['path'];

export function listAddedPaths({ added }: Adjustments): Path[] {
  return listAddedValues(added).map(({ path }) => path);
}

export function subtractPaths(
  paths: readonly Path[],
  others: readonly Path[],
  toKey: (path: Path) => string = canonicalize,
): Path[] {
  const keys = new Set(others.map((path) => toKey(path)));
  return paths.filter((path) => !keys.has(toKey(path)));
}

export function namePaths(paths: readonly Path[]): string {
  const names = paths.slice(0, 5).map((path) => truncate(path.join('.'), 100));
  return names.join(', ') + (paths.length > names.length ? ` and ${paths.length - names.length} more` : '');
}

/** Returns those values that `adjustments` doesn't add in the same way. */
export function listDifferingValues(values: readonly AddedValue[], adjustments: Adjustments): AddedValue[] {
  const same = new Set(listAddedValues(adjustments.added).map((each) => canonicalize(each)));
  return values.filter((each) => !same.has(canonicalize(each)));
}

/**
 * Passes the wanted values to the schemas as input, so that they're validated and transforms compute with them. That
 * only works for a field whose output is valid input too, unlike one that is computed, or converted from euros to cents.
 */
export function parseWithDefaults<Output>(
  parse: ValuesParser<Output>,
  given: ActionValues,
  wanted: readonly AddedValue[],
  freshOutput: Output,
): ReadResult<Output> {
  const freshValues = listAddedValues(findAdjustments(given, freshOutput).added);
  const parseWith = (values: readonly AddedValue[]): ReadResult<Output> =>
    parse(withAddedValues(given, nestAddedValues(values)));
  const passesThrough = (name: string | undefined): boolean => {
    const values = freshValues.filter(({ path }) => path.at(-1) === name);
    const parsed = parseWith(values);
    return (
      parsed.ok &&
      values.every(({ path }) => isDeepStrictEqual(readNested(parsed.value, path), readNested(freshOutput, path)))
    );
  };
  const names = [...new Set(wanted.map(({ path }) => path.at(-1)))].filter(passesThrough);
  return parseWith(wanted.filter(({ path }) => names.includes(path.at(-1))));
}
