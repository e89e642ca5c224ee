import { inferExpressionType } from '../policy/run/condition.ts';
import { ANYTHING } from '../policy/run/template-context.ts';
import { LineFault } from './fields.ts';

const EXPRESSIONS = {
  when: { example: 'input.amount > 100', result: 'true or false', types: ['bool', 'dyn'] },
  sum: { example: 'input.amount', result: 'a number', types: ['int', 'double', 'dyn'] },
  by: { example: 'input.customer', result: 'a string or a number', types: ['string', 'int', 'double', 'bool', 'dyn'] },
};

/** Checks the CEL expression in a field. `parents` lead from the line to that field. */
export function parseExpression(
  value: unknown,
  field: keyof typeof EXPRESSIONS,
  parents: LineFault['path'] = [],
): string {
  const path = [...parents, field];
  const { example, result, types } = EXPRESSIONS[field];
  if (typeof value !== 'string' || value.trim() === '')
    throw new LineFault(`"${field}" must be an expression that reads input or context, such as ${example}`, ...path);
  const names = { input: ANYTHING, context: ANYTHING, ...(field === 'when' && { branch: '' }) };
  const typed = inferExpressionType(value, names, { hasTime: true });
  if (!typed.ok)
    throw new LineFault(`"${field}" is invalid: ${typed.message}${suggestQuotes(value, typed.unknownName)}`, ...path);
  if (!types.includes(typed.type))
    throw new LineFault(`"${field}" must return ${result}, but returns a ${typed.type}`, ...path);
  return value.trim();
}

/** In `branch == main`, CEL reads `main` as a variable. */
function suggestQuotes(expression: string, name = ''): string {
  const isCompared = /^\w+$/.test(name) && new RegExp(`(?:[=!]=|[[,]) *${name}\\b`).test(expression);
  return isCompared ? ` (a string needs quotes, as in '${name}')` : '';
}
