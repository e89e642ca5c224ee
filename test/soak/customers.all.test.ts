import { expect, it } from 'vitest';
import { checkCustomers } from '../../soak/customers/consistency.ts';

const OPEN = { session: 'one', tool: 'open', customer: 'anna', by: 'anna first' };
const CLOSE = { ...OPEN, tool: 'close' };
const AGAIN = { session: 'two', by: 'anna second' };

it.each([
  ['a second plan after a lost session', [OPEN, { ...OPEN, ...AGAIN }, { ...CLOSE, ...AGAIN }], []],
  ['a step for another customer', [OPEN, { ...CLOSE, customer: 'bert' }], ['session', 'skipped']],
  ['a step in another session', [OPEN, { ...CLOSE, session: 'two' }], ['session']],
  ['two plans in one session', [OPEN, { ...CLOSE, by: AGAIN.by }], ['session']],
  ['a step that ran twice', [OPEN, OPEN, CLOSE], ['double']],
  ['a customer that two plans closed', [OPEN, CLOSE, { ...CLOSE, ...AGAIN }], ['double']],
])('judges %s', (_, calls, books) => {
  const runs = [{ id: 'run', customer: 'anna', status: 'completed' as const }];

  expect(checkCustomers({ runs, calls, ends: [] }).map(({ book }) => book)).toEqual(books);
});
