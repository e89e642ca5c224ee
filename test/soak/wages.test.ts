import { expect, it } from 'vitest';
import { checkWages } from '../../soak/wages/consistency.ts';

const paidIn = (...runs: string[]) => runs.map((run, index) => ({ actionId: `a${index}`, run, wage: 'ada/1' }));
const ACCEPTED = [
  { run: 'two', verdict: 'approve' },
  { run: 'three', verdict: 'reject' },
] as const;

it.each([
  ['an accepted repeat', paidIn('one', 'two'), []],
  ['a rejected repeat', paidIn('one', 'three'), ['double']],
  ['a repeat that nobody was asked about', paidIn('one', 'four'), ['double']],
  ['two payments in one run', paidIn('two', 'two'), ['double']],
])('judges %s', (_, payments, books) => {
  expect(checkWages({ runs: [], payments, decisions: ACCEPTED }).map(({ book }) => book)).toEqual(books);
});
