import type { Action } from '../../contract/action.ts';
import type { Json } from '../../contract/json.ts';
import { countDecimals, formatMoney, readCurrency } from '../../values/money.ts';

/** The amounts of several actions, as whole numbers of the smallest decimal unit. */
export interface Amounts {
  readonly units: readonly number[];
  readonly decimals: number;
  readonly currency: string;
}

const AMOUNT = /^-?\d{1,12}(?:\.(\d{1,4}))?$/;
// A number with more digits can't be added exactly.
const MAX_UNITS = 10 ** 15;

/** Returns the amount of each action, or undefined unless it's certain that all are in the same unit. */
export function readAmountsInSameCurrency(actions: readonly Omit<Action, 'kind'>[]): Amounts | undefined {
  const texts = actions.map(({ payload }) => toText(payload['amount']));
  const currencies = new Set(actions.map(findOnlyCurrency));
  const [currency] = currencies;
  if (currencies.size !== 1 || currency === undefined || !texts.every((text) => AMOUNT.test(text))) return undefined;
  const written = Math.max(...texts.map((text) => AMOUNT.exec(text)?.[1]?.length ?? 0));
  // Whole numbers may count cents.
  if (written === 0 && countDecimals(currency) > 0) return undefined;
  const decimals = Math.max(written, countDecimals(currency));
  const units = texts.map((text) => Math.round(Number(text) * 10 ** decimals));
  const size = units.reduce((total, each) => total + Math.abs(each), 0);
  return size < MAX_UNITS ? { units, decimals, currency } : undefined;
}

/** With two currencies, as in an exchange, the amount could be in either. */
function findOnlyCurrency({ target, payload }: Omit<Action, 'kind'>): string | undefined {
  const named = [...Object.entries(target), ...Object.entries(payload)].filter(([name]) => /currency/i.test(name));
  const [currency, ...others] = new Set(named.map(([, value]) => readCurrency(value)));
  return others.length === 0 ? currency : undefined;
}

/** Returns the sum, for example `1,061.50 EUR`. */
export function formatTotal({ units, decimals, currency }: Amounts): string {
  const sum = units.reduce((total, each) => total + each, 0) / 10 ** decimals;
  return formatMoney(sum.toFixed(decimals), { currency, decimals }) ?? '';
}

function toText(amount: Json | undefined): string {
  return typeof amount === 'string' ? amount : JSON.stringify(amount ?? '');
}
