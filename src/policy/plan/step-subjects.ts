// The steps of a list share their kind and most of their values, as `plan: pro` does for 100 tenants. So what a step is
// about only shows in the fields that tell the steps apart.
import type { Action } from '../../contract/action.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { groupByKey } from '../../values/group-by.ts';
import { isRecord } from '../../values/own-value.ts';
import type { Traits } from '../agent/likeness.ts';
import { splitWords } from '../call/remarks.ts';
import { isRewordable } from '../run/same-subject.ts';

// A value that this many actions have is a setting or a place, and doesn't name what one of them is about.
const MIN_COMMON = 5;
const HEADINGS = ['title', 'subject'];

interface OwnField {
  readonly name: string;
  /** Its path and its value. */
  readonly text: string;
}

/** Returns for each action the fields in which the actions of its kind usually differ. */
export function listOwnFields(actions: readonly Action[]): OwnField[][] {
  const all = actions.map(({ kind, target, payload }) => listLeaves({ target, payload }, [kind]));
  const byPath = groupByKey(all.flat(), ({ path }) => path);
  const isCommon = (leaves: readonly Leaf[]): boolean =>
    leaves.length >= MIN_COMMON * new Set(leaves.map(({ text }) => text)).size;
  const common = new Set([...byPath].filter(([, leaves]) => isCommon(leaves)).map(([path]) => path));
  return all.map((leaves) => leaves.filter(({ path }) => !common.has(path)));
}

/** Returns a test for a target that many of these actions share, as the refunds for one event do. */
export function createCommonTargetTest(all: readonly Traits[]): (traits: Traits) => boolean {
  const toPlace = ({ kind, target }: Traits): string => `${kind} ${target}`;
  const places = groupByKey(all, toPlace);
  return (traits) => (places.get(toPlace(traits))?.length ?? 0) >= MIN_COMMON;
}

/** A model that starts over rewords texts first, and headings next. */
const LEVELS: readonly ((name: string) => boolean)[] = [
  (name) => !isRewordable(name) && !HEADINGS.includes(splitWords(name).at(-1) ?? ''),
  (name) => !isRewordable(name),
  () => true,
];

/** Takes the index of a step and that of an earlier action. Undefined means that their values don't tell. */
type SubjectComparison = (step: number, earlier: number) => 'same' | 'other' | undefined;

export function compareSubjects(steps: readonly Action[], earlier: readonly Action[]): SubjectComparison {
  const fields = listOwnFields([...steps, ...earlier]);
  const keys = fields.map((own) =>
    LEVELS.map((isCompared) => own.flatMap(({ name, text }) => (isCompared(name) ? text : [])))
      .filter(({ length }) => length > 0)
      .map((texts) => texts.toSorted().join('\n')),
  );
  const owners = groupByKey(
    keys.slice(0, steps.length).flatMap((own) => [...new Set(own)]),
    (key) => key,
  );
  // What several steps share, such as their repository, isn't the subject of any.
  const subjects = keys.slice(0, steps.length).map((own) => own.find((key) => owners.get(key)?.length === 1));
  return (step, index) => {
    const [own = [], others = [], subject] = [keys[step], keys[steps.length + index], subjects[step]];
    if (subject !== undefined && others.includes(subject)) return 'same';
    return own[0] === others[0] ? undefined : 'other';
  };
}

interface Leaf extends OwnField {
  readonly path: string;
}

function listLeaves(values: JsonObject, at: readonly string[]): Leaf[] {
  return Object.entries(values).flatMap(([name, value]): Leaf[] => {
    if (isRecord(value)) return listLeaves(value, [...at, name]);
    // Strict schemas make a model write null for an argument that it leaves out.
    if (value === null) return [];
    const path = JSON.stringify([...at, name]);
    const plain = typeof value === 'object' ? canonicalize(value) : String(value);
    return [{ name, path, text: `${path} ${plain.replaceAll(/\s+/g, ' ').trim().toLowerCase()}` }];
  });
}
