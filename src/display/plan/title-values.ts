import { groupBy } from '../../values/group-by.ts';
import { toValueText } from '../call/shown-values.ts';
import type { StepDetails, StepRow } from './step-details.ts';

// With fewer steps, a value may be in each title by chance.
const MIN_COMPARED = 3;

export interface TitledStep extends Pick<StepDetails, 'values'> {
  readonly title: string;
  /** The paths of the values that the title is known to show. */
  readonly inTitle: readonly string[] | undefined;
}

/** Returns the values that the titles show. A field counts for all steps of a kind or for none, so their rows match. */
export function findInTitles(steps: readonly TitledStep[]): Set<StepRow> {
  const fields = groupBy(
    steps.flatMap((step) => step.values.map((row) => ({ step, row, text: toValueText(row) }))),
    ({ row }) => row.path ?? '',
  );
  const rows = fields
    .filter((field) => field.every(({ row, text }) => isPlain(row, text)))
    .filter((field) => field.every(isKnownInTitle) || seemsInTitles(field, steps))
    .flatMap((field) => field.map(({ row }) => row));
  return new Set(rows);
}

interface StepValue {
  readonly step: TitledStep;
  readonly row: StepRow;
  readonly text: string;
}

/** A title has the plain value, and not the amount or the date that a rule makes of it. */
function isKnownInTitle({ step: { title, inTitle = [] }, row, text }: StepValue): boolean {
  return row.text === undefined && inTitle.includes(row.path ?? '') && title.includes(text);
}

/**
 * A title that a user wrote is free text, so `scope: user` is in "Delete user ana" by chance. A field only counts if
 * each step's title has its value, and another title of the kind doesn't.
 */
function seemsInTitles(field: readonly StepValue[], steps: readonly TitledStep[]): boolean {
  if (steps.length < MIN_COMPARED || field.length < steps.length) return false;
  return field.every(
    ({ step, row, text }) =>
      step.inTitle === undefined &&
      hasWords(step.title, text) &&
      steps.some(({ title }) => !hasWords(title, text)) &&
      !isInOtherValue(row, text, step),
  );
}

/** A title has no link and no old value, and doesn't reveal look-alike letters as a row does. */
function isPlain({ path = '', value, link, was }: StepRow, text: string): boolean {
  if (link !== undefined || was !== undefined || (typeof value !== 'string' && typeof value !== 'number')) return false;
  if (/\p{Script=Latin}/u.test(text) && /[^\P{L}\p{Script=Latin}]/u.test(text)) return false;
  return /^\S+(?: \S+)*$/.test(text) && (!path.startsWith('target.') || /^[ -~]+$/.test(text));
}

/** With `user: ana` and `forwardTo: ana`, nobody could tell which of the two the title means. */
function isInOtherValue(row: StepRow, text: string, { values }: TitledStep): boolean {
  return values.some((other) => other !== row && toValueText(other).includes(text));
}

/** `admin` isn't in "admin-portal", nor `ana@corp.com` in "jo.ana@corp.com". */
function hasWords(title: string, text: string): boolean {
  if (text === '') return false;
  for (let at = title.indexOf(text); at !== -1; at = title.indexOf(text, at + 1)) {
    const startsWord = /(?:^|\s)["“'‘(#]?$/.test(title.slice(0, at));
    if (startsWord && /^(?:['’]s)?["”'’)]?[.,:;]?(?:\s|$)/.test(title.slice(at + text.length))) return true;
  }
  return false;
}
