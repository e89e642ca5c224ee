import type { PartResult } from './part-result.ts';
import { median } from './statistics.ts';

/** One figure in this checkout and in another. A value is missing if that checkout does not measure it. */
export interface Comparison {
  readonly name: string;
  readonly unit: string;
  readonly ours: number | undefined;
  readonly theirs: number | undefined;
  /** Ours divided by theirs. */
  readonly ratio: number | undefined;
}

type Measured = Pick<PartResult, 'figures' | 'scaled'>;

/** Returns one result with the median of each figure in several runs of a part. */
export function combineRuns<Run extends Measured>(runs: readonly Run[]): Run | undefined {
  const [first] = runs;
  if (first === undefined) return undefined;
  const [figures, scaled] = [runs.flatMap((run) => run.figures), runs.flatMap((run) => run.scaled)];
  return {
    ...first,
    figures: first.figures.map((figure) => ({
      ...figure,
      bare: findMedian(figures, figure.name, 'bare'),
      mandate: findMedian(figures, figure.name, 'mandate'),
    })),
    scaled: first.scaled.map((figure) => ({
      ...figure,
      few: findMedian(scaled, figure.name, 'few'),
      many: findMedian(scaled, figure.name, 'many'),
    })),
  };
}

/** Compares Mandate's own values by their names. Of scaled figures, it takes those with many things. */
export function compareResults(ours: Measured, theirs: Measured | undefined): Comparison[] {
  const others = new Map(listValues(theirs).map(({ name, value }) => [name, value]));
  return listValues(ours).map(({ name, unit, value }) => {
    const { formerName = name } = ours.figures.find((figure) => figure.name === name) ?? {};
    const other = others.get(name) ?? others.get(formerName);
    return { name, unit, ours: value, theirs: other, ratio: value !== undefined && other ? value / other : undefined };
  });
}

function listValues(result: Measured | undefined): { name: string; unit: string; value: number | undefined }[] {
  return [
    ...(result?.figures ?? []).map(({ name, unit, mandate }) => ({ name, unit, value: mandate })),
    ...(result?.scaled ?? []).map(({ name, unit, many }) => ({ name, unit, value: many })),
  ];
}

function findMedian<Field extends string>(
  figures: readonly ({ readonly name: string } & Readonly<Record<Field, number | undefined>>)[],
  name: string,
  field: Field,
): number | undefined {
  const values = figures.flatMap((figure): number[] | number => (figure.name === name ? (figure[field] ?? []) : []));
  return values.length === 0 ? undefined : median(values);
}
