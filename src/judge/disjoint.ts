import { parse, type ASTNode } from '@marcbachmann/cel-js';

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

/** Returns whether comparisons with constants prove that a restriction's condition is false whenever another holds. */
export function areDisjoint(holding: string, restricting: string): boolean {
  return excludes(parse(holding).ast, parse(restricting).ast);
}

function excludes(a: ASTNode, b: ASTNode): boolean {
  if (a.op === '||') return a.args.every((part) => excludes(part, b));
  if (b.op === '||') return b.args.every((part) => excludes(a, part));
  if (a.op === '&&') return a.args.some((part) => excludes(part, b));
  if (b.op === '&&') return b.args.some((part) => excludes(a, part));
  const [ours, theirs] = [readComparison(a), readComparison(b)];
  if (ours === undefined || ours.name !== theirs?.name) return false;
  return listSamples([...ours.constants, ...theirs.constants]).every(
    (value) => ours.test(value) !== true || theirs.test(value) === false,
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

/** Returns a name such as `input.amount` or `size(input.items)`. */
function readName(node: ASTNode | undefined): string | undefined {
  if (node?.op === 'id') return node.args;
  if (node?.op === '.') return wrap(readName(node.args[0]), (owner) => `${owner}.${node.args[1]}`);
  if (node?.op === '[]') {
    const key = readConstant(node.args[1]);
    return key === undefined ? undefined : wrap(readName(node.args[0]), (owner) => `${owner}.${key}`);
  }
  return node?.op === 'call' ? wrap(readName(node.args[1][0]), (inner) => `${node.args[0]}(${inner})`) : undefined;
}

function wrap(name: string | undefined, format: (name: string) => string): string | undefined {
  return name === undefined ? undefined : format(name);
}

function readConstant(node: ASTNode): Constant | undefined {
  if (node.op === '-_') {
    const value = readConstant(node.args);
    return typeof value === 'number' ? -value : undefined;
  }
  if (node.op !== 'value') return undefined;
  const value: unknown = node.args;
  if (typeof value === 'bigint' || typeof value === 'number') return Number(value);
  return typeof value === 'string' || typeof value === 'boolean' || value === null ? value : undefined;
}
