import { isRecord } from '../values/own-value.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { MAX_BUDGET } from '../judge/budget.ts';
import type { Budget } from '../judge/rule-line.ts';
import { parseExpression } from './expression.ts';
import { describeUnknownWord, LineFault, parseSeconds } from './fields.ts';

const BUDGET_FIELDS = ['sum', 'max', 'per', 'by'];
const MAX_BUDGETS = 10;

/** Parses the field `budget`, which has one budget or a list. */
export function parseBudgets(value: unknown): Budget | Budget[] {
  if (!Array.isArray(value)) return parseOne(value, ['budget']);
  if (value.length === 0 || value.length > MAX_BUDGETS)
    throw new LineFault(`"budget" must list 1 to ${MAX_BUDGETS} budgets`, 'budget');
  return value.map((each, index) => parseOne(each, ['budget', index]));
}

function parseOne(value: unknown, path: LineFault['path']): Budget {
  if (!isRecord(value))
    throw new LineFault('"budget" must have the form { sum: input.amount, max: 500, per: 24h }', ...path);
  const unknown = Object.keys(value).find((name) => !BUDGET_FIELDS.includes(name));
  if (unknown !== undefined) throw new LineFault(describeUnknownWord(unknown, BUDGET_FIELDS), ...path, unknown);
  const { sum, by, max, per } = value;
  if (typeof max !== 'number' || !(max > 0 && max <= MAX_BUDGET))
    throw new LineFault(`"max" must be a number above 0 and at most ${MAX_BUDGET}`, ...path, 'max');
  if (Array.isArray(by))
    throw new LineFault(
      `"by" must be one expression; join two values as in input.shop + '/' + input.user`,
      ...path,
      'by',
    );
  return {
    ...omitUndefined({
      sum: sum === undefined ? undefined : parseExpression(sum, 'sum', path),
      by: by === undefined ? undefined : parseExpression(by, 'by', path),
    }),
    max,
    per: String(per),
    seconds: parseSeconds(per, ...path, 'per'),
  };
}
