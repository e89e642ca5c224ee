import { percentile } from './statistics.ts';

/** One measured figure, the same thing done both ways. */
export interface Figure {
  readonly name: string;
  readonly unit: string;
  /** Undefined when it could not be measured; `note` says why. */
  readonly bare: number | undefined;
  readonly mandate: number | undefined;
  readonly goal?: Goal;
  readonly note?: string;
  /** The figure with which it is compared in a release that lacks it. */
  readonly formerName?: string;
}

/** A bound on the ratio of Mandate to bare, or on a value that the machine's speed does not change, such as memory. */
export interface Goal {
  readonly atMost?: number;
  readonly atLeast?: number;
  readonly valueAtMost?: number;
}

/** How long the same thing took both ways, in milliseconds. */
export interface Times {
  readonly bare: number;
  readonly mandate: number;
}

/** The time within which a share of the samples was done: 0.5 for the median. */
export function figureOfTimes(name: string, times: readonly Times[], share: number, goal?: Goal): Figure {
  const within = (way: keyof Times) =>
    percentile(
      times.map((time) => time[way]),
      share,
    );
  return { name, unit: 'ms', bare: within('bare'), mandate: within('mandate'), ...(goal && { goal }) };
}

export function ratioOf({ bare, mandate }: Figure): number | undefined {
  return bare === undefined || mandate === undefined || bare <= 0 ? undefined : mandate / bare;
}

/** Undefined without a goal, or without what is held against it. */
export function meetsGoal({ goal, ...figure }: Figure): boolean | undefined {
  if (goal === undefined || figure.mandate === undefined) return undefined;
  if (goal.valueAtMost !== undefined) return figure.mandate <= goal.valueAtMost;
  const ratio = ratioOf(figure);
  return ratio === undefined ? undefined : ratio <= (goal.atMost ?? Infinity) && ratio >= (goal.atLeast ?? 0);
}
