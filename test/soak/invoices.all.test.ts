import { expect, it } from 'vitest';
import { checkInvoices } from '../../soak/invoices/consistency.ts';

it.each([
  { invoices: ['a', 'b', 'c', 'd'], approved: ['3'], books: [] },
  { invoices: ['a', 'b', 'c', 'd'], approved: [], books: ['budget'] },
  { invoices: ['a', 'a'], approved: ['1'], books: ['double'] },
])('finds $books if $invoices are paid, and $approved approved', ({ invoices, approved, books }) => {
  const payments = invoices.map((invoice, index) => ({
    actionId: String(index),
    vendor: 'acme',
    invoice,
    amount: 100,
  }));

  expect(checkInvoices({ runs: [], ends: [], payments, approved }).map(({ book }) => book)).toEqual(books);
});
