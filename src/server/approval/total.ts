import type { Action } from '../../contract/action.ts';
import type { Json } from '../../contract/json.ts';
import { formatMoney } from '../../values/money.ts';

/** The amounts of several actions, as whole numbers of the smallest decimal unit. */
export interface Amounts {
  readonly units: readonly number[];
  readonly decimals: number;
  /** Empty if the actions have no currency. */
  readonly currency: string;
}

const AMOUNT = /^-?\d{1,12}(?:\.(\d{1,4}))?$/;

/** Returns the amount of each action, or undefined unless all have one in the same currency. */
export function readAmountsInSameCurrency(actions: readonly Pick<Action, 'payload'>[]): Amounts | undefined {
  const texts = actions.map(({ payload }) => toText(payload['amount']));
  const currencies = new Set(actions.map(({ payload }) => payload['currency'] ?? ''));
  const [currency] = currencies;
  if (currencies.size !== 1 || typeof currency !== 'string' || !texts.every((text) => AMOUNT.test(text))) {
    return undefined;
  }
  const written = Math.max(...texts.map((text) => AMOUNT.exec(text)?.[1]?.length ?? 0));
  const decimals = written === 1 ? 2 : written;
  return { units: texts.map((text) => Math.round(Number(text) * 10 ** decimals)), decimals, currency };
}

/** Returns the sum, for example `1,061.50 EUR`. */
export function formatTotal({ units, decimals, currency }: Amounts): string {
  const sum = units.reduce((total, each) => total + each, 0) / 10 ** decimals;
  return formatMoney(sum.toFixed(decimals), { currency, decimals }) ?? '';
}

function toText(amount: Json | undefined): string {
  return typeof amount === 'string' ? amount : JSON.stringify(amount ?? '');
}
