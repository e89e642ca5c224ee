import { expect, it } from 'vitest';
import { combineRuns, compareResults } from '../../bench/compare.ts';
import type { Figure } from '../../bench/figure.ts';

const run = (hook: number, inbox: number, more: Figure[] = []) => ({
  figures: [{ name: 'hook', unit: 'ms', bare: 2 * hook, mandate: hook }, ...more],
  scaled: [{ name: 'inbox', unit: 'ms', few: 1, many: inbox }],
});

it('takes the median of each figure in several runs', () => {
  expect(combineRuns([run(10, 3), run(90, 5), run(20, 4)])).toEqual(run(20, 4));
  expect(combineRuns([])).toBeUndefined();
});

it('compares figures by name, and gives no ratio for one that the other release lacks', () => {
  const ours = run(30, 4, [{ name: 'new', unit: 'MB', bare: undefined, mandate: 7 }]);

  expect(compareResults(ours, run(20, 8))).toEqual([
    { name: 'hook', unit: 'ms', ours: 30, theirs: 20, ratio: 1.5 },
    { name: 'new', unit: 'MB', ours: 7, theirs: undefined, ratio: undefined },
    { name: 'inbox', unit: 'ms', ours: 4, theirs: 8, ratio: 0.5 },
  ]);
});

it('compares a figure that the other release lacks with the one that it names', () => {
  const ours = run(30, 4, [{ name: 'hook with remarks', formerName: 'hook', unit: 'ms', bare: 1, mandate: 40 }]);

  expect(compareResults(ours, run(20, 8))[1]).toMatchObject({ theirs: 20, ratio: 2 });
  expect(compareResults(ours, ours)[1]).toMatchObject({ theirs: 40, ratio: 1 });
});
