import { inject } from 'vitest';

// `npm run test:release` runs every file that imports this one, with all its cases.

/** False in CI and `npm run test:long`, where one representative stands for cases that repeat it. */
export const RUNS_REPETITIONS = inject('omitsRepetitions') !== true;

/** Returns the cases of this tier. The first one is the representative. */
export function selectRepetitions<const Cases extends readonly unknown[]>(cases: Cases): readonly Cases[number][] {
  return RUNS_REPETITIONS ? cases : cases.slice(0, 1);
}
