import { expect, it } from 'vitest';
import { toCsvLine } from '../../../src/server/record/csv.ts';

it.each([
  '=1+1',
  ' @SUM(A1)',
  '-2+3',
  '007',
  '1e5',
  '1/2',
  '10:30',
  '50%',
  '(5)',
  '$5',
  '1-2',
  'TRUE',
  'MARCH1',
  '5. Dez',
])('keeps %s a text in a spreadsheet', (text) => expect(toCsvLine([text])).toBe(`"'${text}"\r\n`));

it('keeps a formula a text where semicolons separate the cells', () => {
  expect(toCsvLine(['x;=1+1; "@a"; b'])).toBe(`"x;'=1+1;' ""@a""; b"\r\n`);
});

it.each(['Refund 5', 'May', 'march on', '2026-01-31T10:00:00.000Z', 'a-1', ''])('leaves "%s" as it is', (text) =>
  expect(toCsvLine([text, -5])).toBe(`"${text}",-5\r\n`),
);
