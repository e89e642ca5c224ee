import { canonicalize } from '../../contract/canonical.ts';
import { groupBy, groupByKey, type Group } from '../../values/group-by.ts';
import type { StepDetails, StepNote, StepRow } from './step-details.ts';

// With fewer steps, there's little to save.
const MIN_SHARING = 3;
/** Steps that differ are exceptions while they're at most this share of their kind. */
export const RARE_SHARE = 0.05;

export type Detail = StepRow | StepNote;

export interface SharedDetails extends StepDetails {
  readonly kind: string;
  readonly heading: string;
}

export interface CommonDetails {
  /** Missing if the steps have nothing in common. */
  readonly shared: SharedDetails | undefined;
  /** Each step's own copies of these details. */
  readonly copies: ReadonlySet<Detail>;
}

type Step = StepDetails & { readonly traits: { readonly kind: string; readonly kindLabel: string } };

export function identifyDetail(detail: Detail): string {
  if ('about' in detail) return JSON.stringify([detail.about, detail.text]);
  const { label, path = null, value, text = null, link, was } = detail;
  return canonicalize([
    label,
    path,
    value === undefined ? [] : [value],
    text,
    link?.href ?? null,
    was ? [was.value ?? null] : [],
  ]);
}

/**
 * Finds what steps of one kind share, apart from the values in `inTitles`. A value also counts if a few steps have
 * another one in the same field, because those then show their own.
 */
export function findCommonDetails(steps: Group<Step>, inTitles: ReadonlySet<Detail>): CommonDetails {
  const { length } = steps;
  const copies = new Set<Detail>();
  let hasExceptions = false;
  const select = <Item extends Detail>(read: (step: Step) => readonly Item[]): Item[] => {
    const all = length < MIN_SHARING ? [] : steps.flatMap((step) => read(step).map((item) => ({ step, item })));
    const countSteps = (found: readonly { readonly step: Step }[]): number =>
      new Set(found.map(({ step }) => step)).size;
    const own = all.filter(({ item }) => !inTitles.has(item));
    return groupBy(own, ({ item }) => nameField(item)).flatMap((field) => {
      if (countSteps(field) < length) return [];
      const variants = [...groupByKey(field, ({ item }) => identifyDetail(item)).values()];
      const usual = variants.filter((variant) => countSteps(variant) >= length * (1 - RARE_SHARE));
      hasExceptions ||= usual.some((variant) => countSteps(variant) < length);
      for (const { item } of usual.flat()) copies.add(item);
      return usual.map(([{ item }]) => item);
    });
  };
  const details = {
    values: select(({ values }) => values),
    added: select(({ added }) => added),
    facts: select(({ facts }) => facts),
    notes: select(({ notes }) => notes),
  };
  const { kind, kindLabel } = steps[0].traits;
  const heading = `In all ${length} “${kindLabel}” steps${hasExceptions ? ', unless a step says otherwise' : ''}`;
  const shared = { kind, heading, ...details, previous: [], corrected: [] };
  return { shared: copies.size === 0 ? undefined : shared, copies };
}

/** A note is no field that another text could overrule, so it's only shared if every step has it. */
function nameField(detail: Detail): string {
  return 'about' in detail ? identifyDetail(detail) : JSON.stringify([detail.label, detail.path]);
}

export function filterDetails(details: StepDetails, isKept: (detail: Detail) => boolean): StepDetails {
  const { values, added, facts, previous, corrected, notes } = details;
  return {
    values: values.filter(isKept),
    added: added.filter(isKept),
    facts: facts.filter(isKept),
    previous,
    corrected,
    notes: notes.filter(isKept),
  };
}

export function hasDetails({ values, added, facts, previous, corrected, notes }: StepDetails): boolean {
  return [values, added, facts, previous, corrected, notes].some(({ length }) => length > 0);
}
