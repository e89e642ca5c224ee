import { parse, type ASTNode } from '@marcbachmann/cel-js';
import { cacheByText } from '../values/cache-by-text.ts';
import type { Implies } from './cover.ts';

type Constant = string | number | boolean | null;

/** A test of one argument against constants. */
interface Comparison {
  readonly name: string;
  readonly constants: readonly Constant[];
  /** Returns undefined if the test cannot be evaluated. An omitted argument is undefined. */
  readonly test: (value: Constant | undefined) => boolean | undefined;
}

const ORDERS: Readonly<Partial<Record<string, (a: number, b: number) => boolean>>> = {
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
};

/** A condition as a tree of `&&` and `||`. Equal leaves have the same text, however they are spaced or quoted. */
type Condition =
  | { readonly op: '&&' | '||'; readonly parts: readonly Condition[] }
  | { readonly op: 'test'; readonly text: string; readonly comparison: Comparison | undefined };

const readCondition = cacheByText((text) => toCondition(parse(text).ast));

function toCondition(node: ASTNode): Condition {
  if (node.op !== '&&' && node.op !== '||') return { op: 'test', text: print(node), comparison: readComparison(node) };
  const parts = node.args.map(toCondition).flatMap((part) => (part.op === node.op ? part.parts : [part]));
  return { op: node.op, parts };
}

/** Knows equal parts of `&&` and `||`, and comparisons with constants. Without a proof, a restriction holds. */
export const impliesCondition: Implies = (given, needed) => implies(readCondition(given), readCondition(needed));

function implies(a: Condition, b: Condition): boolean {
  if (a.op === '||') return a.parts.every((part) => implies(part, b));
  if (b.op === '&&') return b.parts.every((part) => implies(a, part));
  if (a.op !== 'test') return a.parts.some((part) => implies(part, b));
  if (b.op !== 'test') return b.parts.some((part) => implies(a, part));
  return a.text === b.text || forces(a.comparison, b.comparison);
}

/** Returns whether every value that passes `ours` also passes `theirs`. */
function forces(ours: Comparison | undefined, theirs: Comparison | undefined): boolean {
  if (ours === undefined || ours.name !== theirs?.name) return false;
  return listSamples([...ours.constants, ...theirs.constants]).every(
    (value) => ours.test(value) !== true || theirs.test(value) === true,
  );
}

/** Returns a value of each range into which the constants divide all values. */
function listSamples(constants: readonly Constant[]): (Constant | undefined)[] {
  const numbers = constants.filter((each) => typeof each === 'number').toSorted((a, b) => a - b);
  const between = numbers.map((each, index) => (each + (numbers[index + 1] ?? each)) / 2);
  return [...constants, ...between, -Infinity, Infinity, `${constants.join('')}?`, true, false, undefined];
}

function readComparison(node: ASTNode): Comparison | undefined {
  if (node.op === '!_') return negate(readComparison(node.args));
  if (node.op === '==' || node.op === '!=') {
    const [left, right] = node.args;
    const equality = readMembership(left, [right]) ?? readMembership(right, [left]);
    return node.op === '==' ? equality : negate(equality);
  }
  if (node.op === 'in') return node.args[1].op === 'list' ? readMembership(node.args[0], node.args[1].args) : undefined;
  if (node.op === '<' || node.op === '<=' || node.op === '>' || node.op === '>=') return readOrder(node.op, node.args);
  const isHas = node.op === 'call' && node.args[0] === 'has';
  const name = readName(isHas ? node.args[1][0] : node);
  if (name === undefined) return undefined;
  if (isHas) return { name, constants: [], test: (value) => value !== undefined };
  return { name, constants: [], test: (value) => (typeof value === 'boolean' ? value : undefined) };
}

function negate(comparison: Comparison | undefined): Comparison | undefined {
  if (comparison === undefined) return undefined;
  const test: Comparison['test'] = (value) => {
    const result = comparison.test(value);
    return result === undefined ? undefined : !result;
  };
  return { ...comparison, test };
}

function readMembership(argument: ASTNode, members: readonly ASTNode[]): Comparison | undefined {
  const name = readName(argument);
  const constants = members.map(readConstant).filter((each) => each !== undefined);
  if (name === undefined || constants.length < members.length) return undefined;
  const test: Comparison['test'] = (value) => {
    if (value === undefined) return undefined;
    if (constants.includes(value)) return true;
    return value === null || constants.every((each) => each === null || typeof each === typeof value)
      ? false
      : undefined;
  };
  return { name, constants, test };
}

function readOrder(op: string, [left, right]: readonly [ASTNode, ASTNode]): Comparison | undefined {
  const isReversed = readName(left) === undefined;
  const [name, bound] = isReversed ? [readName(right), readConstant(left)] : [readName(left), readConstant(right)];
  if (name === undefined || typeof bound !== 'number') return undefined;
  const test: Comparison['test'] = (value) => {
    if (typeof value !== 'number') return undefined;
    return isReversed ? ORDERS[op]?.(bound, value) : ORDERS[op]?.(value, bound);
  };
  return { name, constants: [bound], test };
}

/** Returns a text for what is compared, such as `input.amount` or `size(input.items)`. A constant has none. */
function readName(node: ASTNode | undefined): string | undefined {
  return node === undefined || readConstant(node) !== undefined ? undefined : print(node);
}

function print(node: ASTNode): string {
  return JSON.stringify(node, (_, value: unknown) => {
    if (typeof value !== 'object' || value === null || !('op' in value))
      return typeof value === 'bigint' ? Number(value) : value;
    const each = value as ASTNode;
    const key = each.op === '[]' ? readConstant(each.args[1]) : undefined;
    return each.op === '[]' && typeof key === 'string' ? ['.', [each.args[0], key]] : [each.op, each.args];
  });
}

export function readConstant(node: ASTNode): Constant | undefined {
  if (node.op === '-_') {
    const value = readConstant(node.args);
    return typeof value === 'number' ? -value : undefined;
  }
  if (node.op !== 'value') return undefined;
  const value: unknown = node.args;
  if (typeof value === 'bigint' || typeof value === 'number') return Number(value);
  return typeof value === 'string' || typeof value === 'boolean' || value === null ? value : undefined;
}
