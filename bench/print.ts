import type { Comparison } from './compare.ts';
import { meetsGoal, ratioOf, type Figure } from './figure.ts';
import type { PartResult } from './part-result.ts';
import { formatScaled, growthOf } from './scale.ts';
import type { Machine } from './machine.ts';
import { tableOf } from './table.ts';

/** Returns the machine, and the tables of each part. */
export function formatReport(results: readonly PartResult[]): string {
  const figures = results.flatMap((result) => result.figures);
  const notes = figures.filter(({ note }) => note !== undefined).map(({ name, note }) => `${name}: ${note}`);
  return [
    ...results.slice(0, 1).map(({ machine }) => describe(machine)),
    ...(figures.length === 0 ? [] : [tableOf(['figure', 'bare', 'Mandate', 'ratio', 'goal', ''], figures.map(row))]),
    ...(notes.length === 0 ? [] : [notes.join('\n')]),
    ...results.flatMap(({ scaled, scale }) => (scale === undefined ? [] : formatScaled(scaled, scale))),
  ].join('\n\n');
}

/** Returns the same for programs: each figure with its ratio and whether it meets its goal. */
export function toJson(results: readonly PartResult[]): object {
  const figures = results.flatMap((result) => result.figures);
  return {
    machine: results[0]?.machine,
    figures: figures.map((figure) => ({ ...figure, ratio: ratioOf(figure), met: meetsGoal(figure) })),
    scaled: results.flatMap(({ scaled }) => scaled).map((figure) => ({ ...figure, ratio: growthOf(figure) })),
    ...(results.length === 1 && { scale: results[0]?.scale }),
  };
}

/** Returns a table with each figure of this checkout beside that of the other. */
export function formatComparison(rows: readonly Comparison[], other: string): string {
  return tableOf(
    ['figure', other, 'this checkout', 'ratio'],
    rows.map(({ name, unit, theirs, ours, ratio }) => [
      `${name} (${unit})`,
      number(theirs),
      number(ours),
      ratio?.toFixed(2) ?? '-',
    ]),
  );
}

function describe({ cpu, cores, memoryGib, load, node, temporalServer, database }: Machine): string {
  return `${new Date().toISOString().slice(0, 10)}; ${cores} cores of ${cpu}, ${memoryGib} GiB, load ${load} before; Node ${node}, Temporal server ${temporalServer}, ${database}`;
}

function row(figure: Figure): string[] {
  const ratio = ratioOf(figure);
  const met = meetsGoal(figure);
  return [
    `${figure.name} (${figure.unit})`,
    number(figure.bare),
    number(figure.mandate),
    ratio === undefined ? '-' : ratio.toFixed(2),
    goalOf(figure),
    met === undefined ? '' : met ? 'met' : 'FALLS SHORT',
  ];
}

function goalOf({ goal, unit }: Figure): string {
  if (goal?.valueAtMost !== undefined) return `<= ${goal.valueAtMost} ${unit}`;
  if (goal?.atMost !== undefined) return `<= ${goal.atMost} x`;
  return goal?.atLeast === undefined ? '' : `>= ${goal.atLeast} x`;
}

function number(value: number | undefined): string {
  return value === undefined ? '-' : value.toFixed(Math.abs(value) < 100 && !Number.isInteger(value) ? 1 : 0);
}
