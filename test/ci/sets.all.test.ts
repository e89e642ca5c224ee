import { expect, it } from 'vitest';
import type { TestUserConfig } from 'vitest/config';
import { globSync } from 'tinyglobby';
import { GUARANTEES } from '../support/guarantees.ts';
import { selectTier } from '../support/tiers.ts';

/** Finds the files with the same library as Vitest. */
function listFiles({ include = [], exclude = [] }: TestUserConfig) {
  return globSync(include, { ignore: exclude, dot: true, expandDirectories: false }).toSorted();
}

it.each(GUARANTEES)('finds a file for %s', (pattern) => {
  expect(listFiles({ include: [pattern] })).not.toEqual([]);
});

it('puts each file of the full run in exactly one of the two sets', () => {
  const both = ['ci-guarantees', 'ci-rest'].flatMap((mode) => listFiles(selectTier(mode)));

  expect(both.toSorted()).toEqual(listFiles(selectTier('ci-all')));
});

it('leaves no file of `test:all` or `test:long` out of the full run', () => {
  const run = new Set(['core', 'ci-all'].flatMap((mode) => listFiles(selectTier(mode))));
  const expected = new Set(['all', 'long'].flatMap((mode) => listFiles(selectTier(mode))));

  expect(run).toEqual(expected);
});
