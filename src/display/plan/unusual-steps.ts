// Nobody reads 500 rows with the same care, so the summary names those that stand out from the others.
import { AMOUNTS, splitWords } from '../../policy/call/remarks.ts';
import { groupBy, groupByKey } from '../../values/group-by.ts';
import { joinWords } from '../../values/join-words.ts';
import { identifyDetail, RARE_SHARE } from './shared-details.ts';
import { groupSteps, MIN_TABLE_ROWS, toShape } from './step-blocks.ts';
import type { StepDetails, StepRow } from './step-details.ts';
import { LONG_PLAN, type CountedStep } from './summary.ts';

/** A longer reason is only in the step's row. */
export const MAX_FLAG = 50;
// With fewer steps, one that differs from the others is no surprise.
const MIN_FOR_OUTLIER = 6;
// An amount stands out at three times what nine in ten steps stay below.
const USUAL_QUANTILE = 0.9;
const HIGH_FACTOR = 3;
// Otherwise, the plan is a mix in which no shape is the usual one.
const MIN_USUAL_SHARE = 0.8;

type Step = CountedStep & Pick<StepDetails, 'values'>;
type Finding = readonly [step: Step, flag: string];

/** Returns why each step stands out, for those that do. */
export function flagUnusualSteps(steps: readonly Step[]): Map<Step, string[]> {
  const kinds = groupBy(steps, ({ traits }) => traits.kind).filter(({ length }) => length >= MIN_FOR_OUTLIER);
  const findings = [...kinds.flatMap(findOtherValues), ...kinds.flatMap(findOddAmounts), ...findOtherShapes(steps)];
  return new Map(groupBy(findings, ([step]) => step).map((own) => [own[0][0], own.map(([, flag]) => flag)]));
}

function isRare(count: number, total: number): boolean {
  return count <= Math.max(1, total * RARE_SHARE);
}

/** Finds the steps with a value that differs from nearly all others of their kind. A missing field counts too. */
function findOtherValues(steps: readonly Step[]): Finding[] {
  const cells = steps.flatMap((step) => step.values.map((row) => ({ step, row })));
  const shapes = new Map(
    steps.map((step) => [step, JSON.stringify(step.values.map(({ path = '' }) => path).toSorted())]),
  );
  const shapeCounts = [...groupByKey(steps, (step) => shapes.get(step)).values()].map(({ length }) => length);
  // If each step updates other fields anyway, one more field is no surprise.
  if (!isRare(steps.length - Math.max(...shapeCounts), steps.length)) return [];

  const differing = groupBy(cells, ({ row }) => row.path ?? '').flatMap((field) => {
    const own = groupByKey(field, ({ step }) => step);
    const variants = groupBy(steps, (step) => (own.get(step) ?? []).map(({ row }) => identifyDetail(row)).join());
    const others = variants.toSorted((a, b) => b.length - a.length).slice(1);
    const rare = others.flat();
    return isRare(rare.length, steps.length) ? rare.map((step) => ({ step, label: field[0].row.label })) : [];
  });
  return groupBy(differing, ({ step }) => step).map((own) => {
    const names = joinWords(own.map(({ label }) => `“${label}”`));
    return [own[0].step, names.length > MAX_FLAG ? 'Different values' : `Different ${names}`];
  });
}

function findOddAmounts(steps: readonly Step[]): Finding[] {
  const all = steps.flatMap((step) =>
    step.values.filter(isAmount).map((row) => {
      const { currency } = step.traits.amounts.find(({ label }) => label === row.label) ?? {};
      return { step, label: row.label, currency, size: Number(row.value) };
    }),
  );
  return groupBy(all, ({ label }) => label).flatMap((field) =>
    groupBy(field, ({ currency }) => currency).flatMap((amounts): Finding[] => {
      if (field.length < MIN_FOR_OUTLIER) return [];
      const [{ label, currency }] = amounts;
      if (isRare(amounts.length, field.length))
        return amounts.map(({ step }) => [step, `In ${currency ?? 'no currency'}`]);
      const sizes = amounts.map(({ size }) => Math.abs(size)).toSorted((a, b) => a - b);
      const usual = sizes.length < MIN_FOR_OUTLIER ? 0 : (sizes[Math.floor((sizes.length - 1) * USUAL_QUANTILE)] ?? 0);
      const high = amounts.filter(({ size }) => usual > 0 && Math.abs(size) >= usual * HIGH_FACTOR);
      const negative = amounts.filter(({ size }) => size < 0);
      return [
        ...high.map(({ step }): Finding => [step, `Unusually high “${label}”`]),
        ...(isRare(negative.length, amounts.length) ? negative : []).map(({ step }): Finding => [
          step,
          `Negative “${label}”`,
        ]),
      ];
    }),
  );
}

function isAmount({ path = '', value, field }: StepRow): boolean {
  const isNumber = typeof value === 'number' || (typeof value === 'string' && /^-?\d+(?:\.\d+)?$/.test(value));
  const words = splitWords(path.split('.').at(-1) ?? '');
  return isNumber && (field?.format === 'money' || AMOUNTS.includes(words.at(-1) ?? ''));
}

/** Finds the items whose steps aren't those of the other items, and the odd step among many of one kind. */
function findOtherShapes(steps: readonly Step[]): Finding[] {
  if (steps.length < LONG_PLAN) return [];
  const groups = groupSteps(steps);
  const shapes = groupBy(groups, toShape);
  const usual = shapes.filter(({ length }) => length >= MIN_TABLE_ROWS).flat();
  if (usual.length < groups.length * MIN_USUAL_SHARE) return [];
  const usualKinds = new Set(usual.flatMap((group) => group.steps.map(({ traits }) => traits.kind)));
  const rare = shapes.filter(({ length }) => isRare(length, groups.length)).flat();
  return rare.map(({ item, steps: own }): Finding => {
    const other = own.find(({ traits }) => !usualKinds.has(traits.kind));
    if (item !== undefined) return [other ?? own[0], 'Item with other steps'];
    return [own[0], other === undefined ? 'Not part of an item' : 'Other kind of action'];
  });
}
