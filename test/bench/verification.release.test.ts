import { expect, it } from 'vitest';
import { measureVerification } from '../../bench/measure-verification.ts';
import { QUICK } from '../../bench/sizes.ts';
import { built } from '../cli/support/built.ts';

// The benchmark copies requests table by table, so it must copy every table that verification reads.
it('measures verification on copies of requests that pass it', async () => {
  await built();

  const figures = await measureVerification(QUICK.requests);

  expect(figures.map(({ unit }) => unit)).toEqual(['MiB', 'ms']);
  for (const { mandate } of figures) expect(mandate).toBeGreaterThan(0);
});
