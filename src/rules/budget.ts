import { omitUndefined } from '../contract/omit-undefined.ts';
import { MAX_BUDGET, type Budget } from '../judge/budget.ts';
import { parseExpression } from './expression.ts';
import { describeUnknownWord, isPlainObject, LineFault, parseSeconds } from './fields.ts';

const BUDGET_FIELDS = ['sum', 'max', 'per', 'by'];

export function parseBudget(value: unknown): Budget {
  return parseOne(value, ['budget']);
}

function parseOne(value: unknown, path: LineFault['path']): Budget {
  if (!isPlainObject(value))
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
