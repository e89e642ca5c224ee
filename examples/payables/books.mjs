// Stands in for your accounting system and your bank.
import { appendFile } from 'node:fs/promises';

const VENDORS = new Map([
  ['acme', { iban: 'DE00 1111 2222 3333', daysSinceBankChange: 400 }],
  ['globex', { iban: 'LT00 4444 5555 6666', daysSinceBankChange: 2 }],
]);

export async function findVendor(name) {
  if (!VENDORS.has(name)) throw new Error(`There is no vendor ${name}`);
  return VENDORS.get(name);
}

export async function transfer({ vendor, invoice }, amount) {
  await appendFile(new URL('bank.log', import.meta.url), `Paid ${amount} to ${vendor} for ${invoice}\n`);
  return { paid: amount };
}
