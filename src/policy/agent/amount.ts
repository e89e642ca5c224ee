import type { BudgetName } from './record.ts';

const UNITS = { maxRounds: 'rounds', maxTokens: 'tokens', maxCalls: 'calls' } as const;
const SMALL = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 2 });

/** Returns an amount with its unit: `$5.00` or `3 rounds`. */
export function formatAmount(budget: BudgetName, amount: number): string {
  if (budget === 'maxUsd') return `$${hasSubCents(amount) ? SMALL.format(amount) : amount.toFixed(2)}`;
  return `${amount.toLocaleString('en-US')} ${amount === 1 ? UNITS[budget].slice(0, -1) : UNITS[budget]}`;
}

/** Rounding to cents would misstate a small budget, such as $0.015. */
function hasSubCents(amount: number): boolean {
  return amount > 0 && amount < 0.1 && SMALL.format(amount).length > '0.01'.length;
}
