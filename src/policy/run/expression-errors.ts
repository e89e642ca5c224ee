import { EvaluationError, ParseError, TypeError, type ASTNode } from '@marcbachmann/cel-js';
import { ownValue } from '../../values/own-value.ts';
import { errorMessage } from '../../contract/text.ts';
import { TIME_TYPE } from './time-functions.ts';

export const IN_STRING = `"in" can't search a string; write text.contains('a')`;

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'a string',
  int: 'a number',
  double: 'a number',
  bool: 'a boolean',
  list: 'a list',
  map: 'an object',
  null: 'null',
  [TIME_TYPE]: 'a timestamp',
  'google.protobuf.Duration': 'a duration',
};

/** The methods of strings, each with the rest of an example condition. */
const STRING_METHODS: Readonly<Record<string, string>> = {
  startsWith: "('a')",
  endsWith: "('a')",
  contains: "('a')",
  lowerAscii: "() == 'a'",
  trim: "() == 'a'",
};

/** Formats an error in one line with the affected part of the expression. */
export function describeExpressionError(error: unknown, text: string): string {
  if (error instanceof EvaluationError || error instanceof ParseError || error instanceof TypeError) {
    if (/^Unexpected character: [\s\p{Cf}]/u.test(error.summary))
      return 'it has a no-break space or an invisible character; type it again';
    const explained = explainTypeError(error);
    if (explained !== undefined) return explained;
    const summary = explainOperands(error.summary) ?? error.summary;
    const part = text.slice(error.range?.start, error.range?.end).trim();
    return part === '' || part === text ? summary : `${summary}, in: ${part}`;
  }
  return errorMessage(error);
}

/** Explains a field, method or index that a value's type doesn't have. It never quotes values, which may be private. */
export function explainTypeError(error: unknown): string | undefined {
  if (!(error instanceof EvaluationError || error instanceof TypeError) || error.node === undefined) return undefined;
  // The library only reports the types in its message.
  const { node, summary, code } = error;
  if (code === 'no_matching_overload') return explainCall(node, summary);

  const [, looped] = /^Expression of type '(.+)' cannot be range/.exec(summary) ?? [];
  if (looped !== undefined) return `a loop needs a list, but ${nameValue(node)} is ${nameCelType(looped)}`;

  const [, tested] =
    /^(?:Logical operator .* got '|Ternary condition .* got '|no such overload: !)([^']+)/.exec(summary) ?? [];
  if (tested !== undefined)
    return `${nameCelType(tested)} can't be used as a boolean; write a comparison, such as text != '' or size(items) > 0`;

  if (node.op === '[]' && code === 'index_out_of_bounds' && node.args[1].op === '-_') {
    const list = nameValue(node.args[0], 'items');
    return `an index can't be negative; for the last item, write ${list}[size(${list}) - 1]`;
  }
  const isSizeField = node.op === '.' && ['length', 'size'].includes(node.args[1]);
  if (!isSizeField) return undefined;
  const [owner, field] = node.args;
  return `${nameValue(owner)} has no field "${field}"; for the length of a list or string, write size(${nameValue(owner, 'value')})`;
}

function explainCall(node: ASTNode, summary: string): string | undefined {
  if (node.op !== 'call' && node.op !== 'rcall') return undefined;
  const [name] = node.args;
  const [, receiver = '', given = ''] = /'(?:([^(]+)\.)?\w+\((.*)\)'/.exec(summary) ?? [];
  if (name === 'size' && node.op === 'call' && node.args[1].length === 1)
    return `size() needs a list, a string or an object, but got ${nameCelType(given)}`;
  // A strict expression calls these in place of what its author wrote.
  if (name === 'toWallClock')
    return "date methods need a timestamp and a time zone; write timestamp(value).getHours('UTC')";
  if (name === 'toCelDuration') return `duration() needs a string such as '30d', but got ${nameCelType(given)}`;

  const example = ownValue(STRING_METHODS, name);
  if (example === undefined) return undefined;
  if (node.op === 'call') return `${name}() is a method; write text.${name}${example}`;
  if (receiver === 'string' || receiver === 'dyn') {
    const expected = example.startsWith('()') ? 'no arguments' : 'one string';
    return `${name}() takes ${expected}; write ${nameValue(node.args[1], 'text')}.${name}${example}`;
  }
  const problem = `${name}() needs a string, but ${nameValue(node.args[1])} is ${nameCelType(receiver)}`;
  if (!receiver.startsWith('list')) return problem;
  const list = nameValue(node.args[1], 'items');
  if (name === 'contains') return `${problem}; to look for an item, write 'a' in ${list}`;
  // Suggesting only `all` would let one harmless recipient get a whole list past a deny rule.
  return `${problem}; write ${list}.all(x, x.${name}${example}) if every item must match, or use exists if one is enough`;
}

function explainOperands(summary: string): string | undefined {
  const [, left, operator, right] = /^no such overload: (\S+) ([-+*/%<>=!]+|in) (\S+)$/.exec(summary) ?? [];
  if (left === undefined || right === undefined) return undefined;
  if (operator === 'in' && right === 'string') return IN_STRING;
  return `can't apply "${operator}" to ${nameCelType(left)} and ${nameCelType(right)}`;
}

function nameCelType(type: string): string {
  const plain = type.replace(/^dyn<(.*)>$/, '$1');
  return ownValue(TYPE_NAMES, plain) ?? (plain === 'dyn' ? 'a value' : `a ${plain}`);
}

/** Returns a name such as `input.to`. Longer expressions may have been rewritten, so their author wouldn't know them. */
function nameValue(node: ASTNode, fallback = 'the value'): string {
  const text = node.input.slice(node.start, node.end);
  return /^\w[\w.[\]'"-]*$/.test(text) ? text : fallback;
}
