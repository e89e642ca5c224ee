import { parse, type ASTNode } from '@marcbachmann/cel-js';
import { readConstant } from './compare-conditions.ts';

export type Comparator = '<' | '<=' | '>' | '>=';

/** A comparison of an argument with a number, such as `input.amount <= 100`. */
export interface Limit {
  readonly path: string;
  readonly order: Comparator;
  readonly bound: number;
}

const REVERSED = { '<': '>', '<=': '>=', '>': '<', '>=': '<=' } as const;
const NEGATED = { '<': '>=', '<=': '>', '>': '<=', '>=': '<' } as const;

/** Returns the parts of a condition between these operators. A part that is no limit is undefined. */
export function listLimits(condition: string, between: readonly ('&&' | '||')[]): (Limit | undefined)[] {
  const split = (node: ASTNode): ASTNode[] =>
    (node.op === '&&' || node.op === '||') && between.includes(node.op) ? node.args.flatMap(split) : [node];
  return split(parse(condition).ast).map(readLimit);
}

export function meetsLimit(value: number, { order, bound }: Limit): boolean {
  if (value === bound) return order.endsWith('=');
  return order.startsWith('<') === value < bound;
}

export function negateLimit(limit: Limit): Limit {
  return { ...limit, order: NEGATED[limit.order] };
}

function readLimit(node: ASTNode): Limit | undefined {
  if (node.op !== '<' && node.op !== '<=' && node.op !== '>' && node.op !== '>=') return undefined;
  const [left, right] = node.args;
  const isReversed = readConstant(left) !== undefined;
  const path = readNames(isReversed ? right : left);
  const bound = readConstant(isReversed ? left : right);
  if (path?.startsWith('input.') !== true || typeof bound !== 'number') return undefined;
  return { path, order: isReversed ? REVERSED[node.op] : node.op, bound };
}

function readNames(node: ASTNode): string | undefined {
  if (node.op === 'id') return node.args;
  if (node.op !== '.') return undefined;
  const parent = readNames(node.args[0]);
  return parent && `${parent}.${node.args[1]}`;
}
