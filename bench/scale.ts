import { tableOf } from './table.ts';

/** One figure measured with few things at once, and with many. */
export interface Scaled {
  readonly name: string;
  readonly unit: string;
  readonly few: number;
  readonly many: number;
}

/** How many things there were for `few` and for `many`. */
export interface Scale {
  readonly few: number;
  readonly many: number;
  readonly things: string;
}

export function growthOf({ few, many }: Scaled): number {
  return many / few;
}

/** The figures under each other, with how much each grows. */
export function formatScaled(figures: readonly Scaled[], { few, many, things }: Scale): string {
  return tableOf(
    ['figure', `${few} ${things}`, `${many} ${things}`, 'ratio'],
    figures.map((figure) => [
      `${figure.name} (${figure.unit})`,
      figure.few.toFixed(1),
      figure.many.toFixed(1),
      growthOf(figure).toFixed(2),
    ]),
  );
}
