import { MAX_BUDGET, type Budget } from '../judge/budget.ts';
import { parseExpression } from './expression.ts';
import { describeUnknownWord, isPlainObject, LineFault, parseSeconds } from './fields.ts';

const BUDGET_FIELDS = ['sum', 'max', 'per'];

export function parseBudget(value: unknown): Budget {
  if (!isPlainObject(value))
    throw new LineFault('"budget" must have the form { sum: input.amount, max: 500, per: 24h }', 'budget');
  const unknown = Object.keys(value).find((name) => !BUDGET_FIELDS.includes(name));
  if (unknown !== undefined) throw new LineFault(describeUnknownWord(unknown, BUDGET_FIELDS), 'budget', unknown);
  const { sum, max, per } = value;
  if (typeof max !== 'number' || !(max > 0 && max <= MAX_BUDGET))
    throw new LineFault(`"max" must be a number above 0 and at most ${MAX_BUDGET}`, 'budget', 'max');
  return {
    ...(sum !== undefined && { sum: parseExpression(sum, 'sum', ['budget']) }),
    max,
    per: String(per),
    seconds: parseSeconds(per, 'budget', 'per'),
  };
}
