import type { ASTNode, Environment } from '@marcbachmann/cel-js';
import { Duration } from '@marcbachmann/cel-js/evaluator';
import { IN_STRING } from './expression-errors.ts';
import { TIME_FUNCTIONS, TIME_TYPE, toWallClock } from './time-functions.ts';
import { toCelDuration, toTime } from './time-values.ts';

// In CEL, `"true" == true` is false. Models send such values, and servers convert them, so rules must not let them pass.

/** Returns an expression in which comparisons fail for different types, and `<` also for numbers in texts and NaN. */
export function toStrictText(node: ASTNode): string {
  const print = (nodes: readonly ASTNode[]): string => nodes.map(toStrictText).join(', ');
  switch (node.op) {
    case 'value':
    case 'id':
      return node.input.slice(node.start, node.end);
    case '==':
      return `isEqual(${print(node.args)})`;
    case '!=':
      return `(!isEqual(${print(node.args)}))`;
    case '<':
    case '<=':
    case '>':
    case '>=':
      return `(compare(${print(node.args)}) ${node.op} 0)`;
    case 'in':
      return `isAmong(${print(node.args)})`;
    case '!_':
    case '-_':
      return `(${node.op.slice(0, 1)}${toStrictText(node.args)})`;
    case '.':
    case '.?':
      return `${toStrictText(node.args[0])}${node.op}${node.args[1]}`;
    case '[]':
    case '[?]':
      return `${toStrictText(node.args[0])}${node.op.slice(0, -1)}${toStrictText(node.args[1])}]`;
    case 'call':
      if (node.args[0] === 'has') return printHas(node.args[1]);
      if (node.args[0] === 'timestamp') return `toTime(${print(node.args[1])})`;
      if (node.args[0] === 'duration') return `duration(toCelDuration(${print(node.args[1])}))`;
      return `${node.args[0]}(${print(node.args[1])})`;
    case 'rcall':
      if (TIME_FUNCTIONS.includes(node.args[0]) && node.args[2].length > 0)
        return `toWallClock(${print([node.args[1], ...node.args[2]])}).${node.args[0]}()`;
      return `${toStrictText(node.args[1])}.${node.args[0]}(${print(node.args[2])})`;
    case 'list':
      return `[${print(node.args)}]`;
    case 'map':
      return `{${node.args.map((entry) => entry.map(toStrictText).join(': ')).join(', ')}}`;
    case '?:':
      return `(${toStrictText(node.args[0])} ? ${node.args.slice(1).map(toStrictText).join(' : ')})`;
    default:
      return `(${node.args.map(toStrictText).join(` ${node.op} `)})`;
  }
}

/** `has(input.options.force)` must not be false just because `options` came as a text of JSON. */
function printHas([member]: readonly ASTNode[]): string {
  const has = `has(${member === undefined ? '' : toStrictText(member)})`;
  if (member?.op !== '.') return has;
  const [owner] = member.args;
  const check = `rejectNonObject(${toStrictText(owner)})`;
  return `(${has} || ${owner.op === '.' ? `${printHas([owner])} && ${check}` : check})`;
}

/** Adds the functions that the result of {@link toStrictText} calls. */
export function withStrictComparisons(language: Environment): Environment {
  // The limits have been checked on the text as it was written, which has fewer parentheses.
  return language
    .clone({ limits: { maxAstNodes: 100_000, maxDepth: 1_000 } })
    .registerFunction('isEqual(dyn, dyn): bool', isEqual)
    .registerFunction('compare(dyn, dyn): int', compare)
    .registerFunction(`toWallClock(${TIME_TYPE}, string): ${TIME_TYPE}`, toWallClock)
    .registerFunction(`toTime(dyn): ${TIME_TYPE}`, toTime)
    .registerFunction(`toTime(dyn, string): ${TIME_TYPE}`, toTime)
    .registerFunction('toCelDuration(string): string', toCelDuration)
    .registerFunction('rejectNonObject(dyn): bool', rejectNonObject)
    .registerFunction('isAmong(dyn, dyn): bool', isAmong);
}

function rejectNonObject(value: unknown): false {
  if (value === null || nameType(value) === 'an object') return false;
  throw new Error(`has() needs an object, given ${nameType(value)}`);
}

// Such as `500`, `-1,200.00`, `1e3`, `US$5`, `EUR 12` and `12 EUR`, but no date such as `2026-01-05`.
const NUMERIC =
  /^\s*[-+]?(?:[a-z]{0,2}\p{Sc}|[a-z]{3}\s)?\s?[-+]?[.,]?\d[\d.,_'’\s]{0,99}(?:e[-+]?\d+)?\s?(?:\p{Sc}|%|[a-z]{3})?\s*$/iu;

function compare(a: unknown, b: unknown): bigint {
  const type = nameType(a);
  if (type !== nameType(b)) throw new Error(`can't compare ${type} with ${nameType(b)}`);
  if (/^(?:null|a list|an object)$/.test(type)) throw new Error(`${type} has no order`);
  if (Number.isNaN(a) || Number.isNaN(b)) throw new Error('NaN cannot be ordered');
  // By its letters, "1200.00" comes before "500.00".
  if ([a, b].some((each) => typeof each === 'string' && NUMERIC.test(each)))
    throw new Error('a number in a string cannot be ordered; convert it with double()');
  const [ours, theirs] = [a, b] as [number, number];
  return ours < theirs ? -1n : BigInt(ours > theirs);
}

function isEqual(a: unknown, b: unknown): boolean {
  if (a === null || b === null) return a === b;
  const type = nameType(a);
  if (type !== nameType(b)) throw new Error(`can't compare ${type} with ${nameType(b)}`);
  if (type === 'a time' || type === 'a duration') return Number(a) === Number(b);
  if (typeof a !== 'object' || typeof b !== 'object') return type === 'a number' ? Number(a) === Number(b) : a === b;
  const [ours, theirs] = [toMap(a), toMap(b)];
  return (
    ours.size === theirs.size && [...ours].every(([key, value]) => theirs.has(key) && isEqual(value, theirs.get(key)))
  );
}

function isAmong(value: unknown, among: unknown): boolean {
  if (typeof among === 'string') throw new Error(IN_STRING);
  if (typeof among !== 'object' || among === null)
    throw new Error(`"in" needs a list or an object, but got ${nameType(among)}`);
  // The keys of JSON are texts.
  if (!Array.isArray(among) && typeof value === 'string') return toMap(among).has(value);
  const members: readonly unknown[] = Array.isArray(among) ? among : [...toMap(among).keys()];
  const alike = members.filter((each) => nameType(each) === nameType(value));
  // Without a match, a member of another type fails, because a server might convert it to the value.
  return [...alike, ...members].some((each) => isEqual(value, each));
}

function toMap(value: object | undefined): ReadonlyMap<unknown, unknown> {
  return value instanceof Map ? value : new Map(Object.entries(value ?? {}));
}

function nameType(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'a list';
  if (value instanceof Date) return 'a time';
  if (value instanceof Duration) return 'a duration';
  const names: Partial<Record<string, string>> = {
    string: 'a string',
    boolean: 'a boolean',
    number: 'a number',
    bigint: 'a number',
  };
  return names[typeof value] ?? 'an object';
}
