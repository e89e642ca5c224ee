import { expect, it } from 'vitest';
import { mayRepeat } from '../../scripts/ci/may-repeat.ts';

const FILE = { name: 'test/operations/traces.long.test.ts', source: '', failedTitles: ['exports a trace'] };

it('repeats an ordinary file', () => {
  expect(mayRepeat(FILE)).toBe(true);
});

it.each([
  { name: 'test/soak/soak.long.test.ts' },
  { name: 'test/store/races.long.test.ts' },
  { source: "import * as fc from 'fast-check';" },
  { failedTitles: ['exports a trace', 'is settled once, of two people at the same time'] },
])('does not repeat %j', (change) => {
  expect(mayRepeat({ ...FILE, ...change })).toBe(false);
});
