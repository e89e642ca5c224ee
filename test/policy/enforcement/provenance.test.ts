import { expect, test } from 'vitest';
import { findUnsupportedIdentifiers } from '../../../src/policy/enforcement/provenance.ts';

const HISTORY = [{ text: 'Close ticket TCK-4410.' }];

test.each([
  ['one long run', 'a'.repeat(120_000)],
  ['dots', '.'.repeat(120_000) + 'a'],
  ['addresses without an end', 'a@'.repeat(60_000)],
  ['addresses', 'a@b.co '.repeat(17_000)],
  ['identifiers', Array.from({ length: 15_000 }, (_, index) => `k-${index}`).join(' ')],
])('takes no longer than usual for %s', (_name, text) => {
  const before = process.cpuUsage();
  findUnsupportedIdentifiers({ text }, [...HISTORY, { text }]);

  // With quadratic growth this would take minutes. Processor time, since the machine may be busy.
  expect(process.cpuUsage(before).user).toBeLessThan(2_000_000);
});

test('an address made up from one that is known is told apart from it', () => {
  const history = [{ text: 'Write to Ana <ana@acme.example>, about INV-70031.' }];

  expect(findUnsupportedIdentifiers({ to: 'ana@acme.test', about: 'INV-70031, ana@acme.example' }, history)).toEqual({
    confidence: 'HIGH',
    unsupported: [{ argument: 'to', parts: ['ana@acme.test'] }],
  });
});

test('of a pattern for addresses, only the domain has to be known', () => {
  const sql = "DELETE FROM customers WHERE email LIKE '%@shop.test' OR email LIKE '%@shop.example'";

  expect(
    findUnsupportedIdentifiers({ sql }, [{ text: 'Test accounts have emails at shop.test.' }]).unsupported,
  ).toEqual([{ argument: 'sql', parts: ['shop.example'] }]);
});
