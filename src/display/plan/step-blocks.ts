import { toItemKey } from '../../policy/plan/items.ts';
import { nameSteps } from '../../policy/plan/skip.ts';
import { groupBy, splitRuns, type Group } from '../../values/group-by.ts';
import { joinWords } from '../../values/join-words.ts';
import { LONG_PLAN, type CountedStep } from './summary.ts';

export const MIN_TABLE_ROWS = 8;
// Without labels, a row can still be a few steps that repeat, such as "archive, delete".
const MAX_PERIOD = 4;
// After this many other steps in a row, a table has ended.
const MAX_GAP = 5;
const MAX_ODD_SHARE = 0.25;
const MAX_PHASES = 6;

/** The steps of one item, or steps without an item. */
export interface StepGroup<Step> {
  readonly item: string | undefined;
  readonly steps: Group<Step>;
  /** Set in a table if its steps aren't those of the other rows. It keeps its place, so that the order stays clear. */
  readonly isOdd?: true;
}

export interface StepBlock<Step> {
  readonly form: 'list' | 'table';
  readonly groups: readonly StepGroup<Step>[];
}

/** Arranges a plan for reading. Each step is in exactly one group, and groups are in the order in which they start. */
export function arrangeSteps<Step extends CountedStep>(steps: readonly Step[]): StepBlock<Step>[] {
  const groups = groupSteps(steps);
  const shapes = groups.map(toShape);
  const blocks: { form: StepBlock<Step>['form']; groups: StepGroup<Step>[] }[] = [];
  for (let at = 0; at < groups.length;) {
    const table = steps.length < LONG_PLAN ? undefined : findTable(groups, shapes, at);
    const last = blocks.at(-1);
    if (table !== undefined) blocks.push({ form: 'table', groups: table.rows });
    else if (last?.form === 'list') last.groups.push(...groups.slice(at, at + 1));
    else blocks.push({ form: 'list', groups: groups.slice(at, at + 1) });
    at = table?.end ?? at + 1;
  }
  return blocks;
}

/** A short plan keeps its order, so only neighbours are joined there. */
export function groupSteps<Step extends CountedStep>(steps: readonly Step[]): StepGroup<Step>[] {
  const groups =
    steps.length < LONG_PLAN
      ? splitRuns(steps, ({ number, traits }) => toItemKey(traits) ?? number)
      : groupBy(steps, ({ number, traits }) => toItemKey(traits) ?? number);
  return groups.map((own) => ({ item: own[0].traits.item, steps: own }));
}

export function toShape({ item, steps }: StepGroup<CountedStep>): string {
  return JSON.stringify([item === undefined, ...steps.map(({ traits }) => traits.kind)]);
}

/** Says in which order the steps run, if grouping them by item has changed it. */
export function explainOrder(steps: readonly CountedStep[]): string | undefined {
  const shown = groupSteps(steps).flatMap((group) => group.steps);
  if (shown.every((step, index) => step === steps[index])) return undefined;
  const phases = splitRuns(steps, ({ traits }) => traits.kind).map(
    (own) => `${nameSteps(own.map(({ number }) => number))} (${own[0].traits.kindLabel})`,
  );
  const order = 'The steps are grouped by item, but run in the order of their numbers';
  return phases.length === 1 || phases.length > MAX_PHASES ? `${order}.` : `${order}: ${phases.join(', then ')}.`;
}

/** Returns `250 items, each with “Send mail” and “Update customer”`, or `500 × Pay`. */
export function nameTable({ groups }: StepBlock<CountedStep>): string {
  const rows = groups.filter(({ isOdd }) => !isOdd);
  const labels = rows[0]?.steps.map(({ traits }) => traits.kindLabel) ?? [];
  if (rows[0]?.item === undefined || labels.length === 1) return `${rows.length} × ${labels.join(', then ')}`;
  return `${rows.length} items, each with ${joinWords(labels.map((label) => `“${label}”`))}`;
}

interface FoundTable<Step> {
  readonly rows: StepGroup<Step>[];
  /** The index of the first group after it. */
  readonly end: number;
}

function findTable<Step>(
  groups: readonly StepGroup<Step>[],
  shapes: readonly string[],
  start: number,
): FoundTable<Step> | undefined {
  for (let period = 1; period <= MAX_PERIOD; period++) {
    if (period > 1 && groups.slice(start, start + period).some(({ item }) => item !== undefined)) break;
    const table = collectRows(groups, shapes, start, period);
    if (table !== undefined) return table;
  }
  return undefined;
}

/** Follows the shapes of the first `period` groups for as long as they repeat, with few others in between. */
function collectRows<Step>(
  groups: readonly StepGroup<Step>[],
  shapes: readonly string[],
  start: number,
  period: number,
): FoundTable<Step> | undefined {
  const pattern = shapes.slice(start, start + period);
  const rows: StepGroup<Step>[] = [];
  let [matches, odd, gap] = [0, 0, 0];
  let best: { readonly length: number; readonly end: number } | undefined;
  for (let at = start; gap <= MAX_GAP && odd <= MAX_GAP + matches * period * MAX_ODD_SHARE;) {
    const [group, ...others] = groups.slice(at, at + period);
    if (group === undefined) break;
    if (pattern.every((shape, offset) => shapes[at + offset] === shape)) {
      rows.push({ item: group.item, steps: [...group.steps, ...others.flatMap(({ steps }) => steps)] });
      [matches, gap, at] = [matches + 1, 0, at + period];
      if (matches >= MIN_TABLE_ROWS && odd <= matches * period * MAX_ODD_SHARE) best = { length: rows.length, end: at };
    } else {
      rows.push({ ...group, isOdd: true });
      [odd, gap, at] = [odd + 1, gap + 1, at + 1];
    }
  }
  return best && { rows: rows.slice(0, best.length), end: best.end };
}
