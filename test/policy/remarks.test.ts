import { expect, it } from 'vitest';
import { compareFacts } from '../../src/policy/call/changed-facts.ts';
import { splitRemarks } from '../../src/policy/call/remarks.ts';

it.each([
  [{ order: 'A', reason: 'wet' }, ['reason']],
  [{ cancelReason: 'late', payment_memo: 'May', Rationale: 'x' }, ['cancelReason', 'payment_memo', 'Rationale']],
  [{ order: 'A', reason: null }, ['reason']],
  [{ request: { order: 'A', justification: 'wet' } }, ['request.justification']],
  [{ amount_cents: 9, customerNote: 'wet', description: 'mug' }, ['customerNote', 'description']],
  [{ quantity: 2, message: 'thanks' }, ['message']],
  [{ to: 'mia', message: 'hello', summary: 'hi' }, []],
  [{ reason: 3, reasonCode: 'R3', treason: 'x' }, []],
  [{ items: [{ quantity: 1, description: 'mug' }] }, []],
])('finds the usual remarks of %j', (input, names) => {
  expect(Object.keys(splitRemarks(input).remarks)).toEqual(names);
});

it('takes only the named arguments for remarks if a tool names its own', () => {
  const input = { reason: 'wet', mail: { to: 'mia', body: 'Hi' }, tags: ['a'] };

  expect(splitRemarks(input, ['mail.body', 'tags']).others).toEqual({ reason: 'wet', mail: { to: 'mia' } });
  expect(splitRemarks(input, []).others).toEqual(input);
});

it('compares the named facts, or all, whatever the order of their members is', () => {
  const before = { flight: { id: 'A', seats: [1] }, now: 1, user: { id: 'mia', name: 'Mia' } };
  const after = { user: { name: 'Mia', id: 'mia' }, flight: { id: 'B', seats: [1] }, gate: 7 };

  expect(compareFacts(before, after, ['user', 'flight.seats'])).toEqual([]);
  expect(compareFacts(before, after, ['flight', 'flight.id'])).toEqual([
    { path: 'flight.id', before: 'A', after: 'B' },
  ]);
  expect(compareFacts(before, after, 'all')).toEqual([
    { path: 'flight.id', before: 'A', after: 'B' },
    { path: 'now', before: 1 },
    { path: 'gate', after: 7 },
  ]);
});
