import { Environment, EvaluationError, type ASTNode, type ObjectSchema } from '@marcbachmann/cel-js';
import { isRecord } from '../../values/own-value.ts';
import { cacheByText } from '../../values/cache-by-text.ts';
import type { Json } from '../../contract/json.ts';
import { findClosestName } from '../../values/closest-name.ts';
import { describeExpressionError, explainTypeError } from './expression-errors.ts';
import { explainForeignSyntax } from './foreign-syntax.ts';
import { toStrictText, withStrictComparisons } from './strict-comparison.ts';
import { ANYTHING, readValueByName, describeUnknownName, type TemplateContext } from './template-context.ts';
import { checkTimeValue, checkTimeZone, TIME_FUNCTIONS, TIME_TYPE } from './time-functions.ts';
import { checkDurationText, checkTimeText, toTime } from './time-values.ts';

// Conditions use a subset of CEL, the Common Expression Language, whose cost is limited by the size of the text and the
// data. Excluded are regular expressions and functions that create new texts or lists inside loops.
const FUNCTIONS = [
  'size',
  'has',
  'string',
  'int',
  'double',
  'startsWith',
  'endsWith',
  'contains',
  'lowerAscii',
  'trim',
];
export const LOOPS = ['all', 'exists', 'exists_one', 'filter'];
const LIMITS = { maxAstNodes: 300, maxDepth: 30 };

// JSON has one number type, but CEL has two that it does not mix.
const language = new Environment({ limits: LIMITS, homogeneousAggregateLiterals: false })
  .registerOperator('double == int: bool', (a: number, b: bigint) => a === Number(b))
  .registerOperator('double + int: double', (a: number, b: bigint) => a + Number(b))
  .registerOperator('double - int: double', (a: number, b: bigint) => a - Number(b))
  .registerOperator('double * int: double', (a: number, b: bigint) => a * Number(b))
  .registerOperator('double / int: double', (a: number, b: bigint) => a / Number(b))
  .registerOperator('double % int: double', (a: number, b: bigint) => a % Number(b))
  .registerOperator('double % double: double', (a: number, b: number) => a % b)
  .registerOperator('int + double: double', (a: bigint, b: number) => Number(a) + b)
  .registerOperator('int - double: double', (a: bigint, b: number) => Number(a) - b)
  .registerOperator('int * double: double', (a: bigint, b: number) => Number(a) * b)
  .registerOperator('int / double: double', (a: bigint, b: number) => Number(a) / b)
  .registerOperator('int % double: double', (a: bigint, b: number) => Number(a) % b);

const NOW = 'now';

// Maximum number of values that an expression may read, about one second of work. Searching a list inside a loop takes
// quadratic time, so its limit is lower.
const MOST_VALUES = 100_000;
const MOST_VALUES_AMONG_OTHERS = 2_000;

type EvaluationResult =
  | { readonly ok: true; readonly value: Json }
  | { readonly ok: false; readonly message: string; readonly isTypeError?: true };

/**
 * Evaluates an expression. Returns an error if it refers to missing data or would take too long, or with `isStrict`, if
 * it compares different types. With `now`, in milliseconds, it can read the time under that name.
 */
export function evaluateExpression(
  text: string,
  names: TemplateContext,
  { isStrict = false, now }: { readonly isStrict?: boolean; readonly now?: number } = {},
): EvaluationResult {
  let evaluated = text;
  try {
    const { fault, named, looksAmongOthers } = (now === undefined ? analyzeOnce : analyzeOnceWithTime)(text);
    if (fault !== undefined) return { ok: false, message: fault };
    const values = countValues([...named].map((name) => readValueByName(names, name) ?? null));
    const most = looksAmongOthers ? MOST_VALUES_AMONG_OTHERS : MOST_VALUES;
    if (values > most) return { ok: false, message: `would read ${values} values; at most ${most} are allowed` };
    if (isStrict) evaluated = toStrictOnce(text);
    const given = Object.fromEntries(Object.entries(names).map(([name, value]) => [name, toCelValue(value)]));
    if (now !== undefined) given[NOW] = new Date(now);
    return { ok: true, value: toJson(getCompiler(Object.keys(given), isStrict)(evaluated)(given)) };
  } catch (error) {
    const typeError = isMissingField(error, names) ? undefined : explainTypeError(error);
    if (typeError !== undefined) return { ok: false, message: typeError, isTypeError: true };
    // Missing outputs of a failed stage matter only if the expression needs them.
    const unknown = findUnknownName(text, names, now !== undefined);
    if (unknown !== undefined) return { ok: false, message: unknown };
    const message = describeExpressionError(error, evaluated);
    return { ok: false, message };
  }
}

/** If `input.box` is an object, `input.box.length` is an ordinary field that this call lacks. */
function isMissingField(error: unknown, names: TemplateContext): boolean {
  if (!(error instanceof EvaluationError) || error.node === undefined) return false;
  const path = readNamePath(error.node) ?? [];
  return Object.hasOwn(names, path[0] ?? '') && !canNameExist(names, path);
}

function findUnknownName(text: string, names: TemplateContext, hasTime: boolean): string | undefined {
  try {
    const { unknownName } = analyzeCondition(text, names, hasTime);
    return unknownName && describeUnknownName(names, unknownName);
  } catch {
    // The text cannot be parsed.
    return undefined;
  }
}

// A rules file has thousands of conditions on the same names, and each call evaluates them again.
export const parseOnce = cacheByText((text) => language.parse(text).ast);
const analyzeOnce = cacheByText((text) => analyzeCondition(text, undefined, false));
const analyzeOnceWithTime = cacheByText((text) => analyzeCondition(text, undefined, true));
const toStrictOnce = cacheByText((text) => toStrictText(parseOnce(text)));

type Compile = (text: string) => (given: Record<string, unknown>) => unknown;

const COMPILERS = new Map<string, Compile>();
const MAX_COMPILERS = 100;

function getCompiler(names: readonly string[], isStrict: boolean): Compile {
  const key = JSON.stringify([isStrict, names]);
  const known = COMPILERS.get(key);
  if (known !== undefined) return known;
  const environment = isStrict ? withStrictComparisons(language) : language.clone();
  for (const name of names) environment.registerVariable(name, 'dyn');
  const compile: Compile = cacheByText((text) => environment.parse(text));
  if (COMPILERS.size < MAX_COMPILERS) COMPILERS.set(key, compile);
  return compile;
}

/** Returns why an expression is invalid for the known names, or undefined if it has the wanted type. */
export function validateExpression(
  text: string,
  names: TemplateContext,
  expectedType: 'bool' | 'list',
): string | undefined {
  const typed = inferExpressionType(text, names);
  if (!typed.ok) return typed.message;
  return [expectedType, 'dyn'].includes(typed.type)
    ? undefined
    : `must return a ${expectedType}, returns a ${typed.type}`;
}

type TypeResult =
  | { readonly ok: true; readonly type: string }
  | { readonly ok: false; readonly message: string; readonly unknownName?: string };

/** Returns the type of an expression for the known names: `bool`, `list`, `dyn` for any type, and so on. */
export function inferExpressionType(text: string, names: TemplateContext, { hasTime = false } = {}): TypeResult {
  const typed = checkExpression(text, names, hasTime);
  const message = typed.ok ? undefined : explainForeignSyntax(text, hasTime);
  return message === undefined ? typed : { ok: false, message };
}

function checkExpression(text: string, names: TemplateContext, hasTime: boolean): TypeResult {
  try {
    const { unknownName, fault, named } = analyzeCondition(text, names, hasTime);
    if (fault !== undefined) return { ok: false, message: fault };
    if (unknownName !== undefined) return { ok: false, message: describeUnknownName(names, unknownName), unknownName };
    const environment = language.clone();
    if (hasTime)
      environment.registerVariable(NOW, TIME_TYPE).registerFunction(`timestamp(dyn, string): ${TIME_TYPE}`, toTime);
    for (const [name, value] of Object.entries(names)) {
      // Declaring all names would be slow for a large pipeline.
      const members = Object.entries(value ?? {}).filter(([member]) => named.has(`${name}.${member}`));
      if (members.length === 0) environment.registerVariable(name, getCelType(value));
      else environment.registerVariable(name, { schema: inferCelSchema(members) });
    }
    const checked = environment.check(text);
    // The type check rejects searching [1, 2] for a JSON number. With this operator defined, it would reject searching
    // an empty list.
    const { type = '', error } = checked.valid
      ? checked
      : environment.registerOperator('double in list<int>: bool', () => false).check(text);
    if (error !== undefined) return { ok: false, message: describeExpressionError(error, text) };
    return { ok: true, type: type.replace(/<.*/, '') };
  } catch (error) {
    return { ok: false, message: describeExpressionError(error, text) };
  }
}

/** Returns whether a valid expression reads a variable, as opposed to a loop's item with the same name. */
export function readsVariable(text: string, variable: string): boolean {
  return analyzeOnceWithTime(text).named.has(variable);
}

/** Returns the paths below a variable that a valid expression reads or tests: `['to', 'id']` for `input.to.id`. */
export function listPaths(text: string, variable: string, { omitsTests = false } = {}): string[][] {
  const collect = (node: ASTNode): string[][] => {
    const isTest = node.op === 'call' && node.args[0] === 'has';
    if (omitsTests && isTest && node.args[1].every((each) => readNamePath(each) !== undefined)) return [];
    const [first, ...path] = readNamePath(node) ?? [];
    return first === variable ? [path] : listChildNodes(node.args).flatMap(collect);
  };
  return collect(parseOnce(text));
}

interface ExpressionAnalysis {
  /** Without them, no name is unknown. */
  readonly names: TemplateContext | undefined;
  /** Whether it may read `now`. A workflow's conditions may not, because they must give the same result again. */
  readonly hasTime: boolean;
  /** The names that it refers to, limited to two segments. */
  readonly named: Set<string>;
  /** The first name that doesn't exist. */
  unknownName?: string;
  /** Whether it searches a list inside a loop. */
  looksAmongOthers: boolean;
}

function analyzeCondition(
  text: string,
  names: TemplateContext | undefined,
  hasTime: boolean,
): ExpressionAnalysis & { readonly fault: string | undefined } {
  const reading: ExpressionAnalysis = { names, hasTime, named: new Set(), looksAmongOthers: false };
  const fault = inspectNode(parseOnce(text), [], reading);
  return { ...reading, fault };
}

/**
 * Returns the first mistake in a node, and records the names that it uses in `reading`. `loops` contains the variables
 * of the surrounding loops, innermost first.
 */
function inspectNode(node: ASTNode, loops: readonly string[], reading: ExpressionAnalysis): string | undefined {
  const path = readNamePath(node);
  if (path !== undefined) {
    const [first = ''] = path;
    if (loops.includes(first)) return undefined;
    if (first === NOW && reading.hasTime)
      return path.length > 1 ? `now has no fields; call a function, such as now.getHours('Europe/Berlin')` : undefined;
    reading.named.add(path.slice(0, 2).join('.'));
    if (reading.names !== undefined && !canNameExist(reading.names, path)) {
      reading.unknownName ??= path.join('.');
    }
    return undefined;
  }
  if (node.op === 'in' && loops.length > 0) reading.looksAmongOthers = true;
  if (node.op !== 'call' && node.op !== 'rcall')
    return checkTimeComparison(node) ?? inspectNodes(listChildNodes(node.args), loops, reading);
  const [name] = node.args;
  // `has` tests whether a member exists.
  if (name === 'has')
    return inspectNodes(
      listChildNodes(node.args).flatMap(({ args }) => listChildNodes(args)),
      loops,
      reading,
    );
  const functions = reading.hasTime ? [...FUNCTIONS, ...TIME_FUNCTIONS, 'timestamp', 'duration'] : FUNCTIONS;
  if (functions.includes(name))
    return checkTimeConstant(node) ?? inspectNodes(listChildNodes(node.args), loops, reading);
  if (node.op === 'call' || !LOOPS.includes(name)) {
    const known = [...functions, ...LOOPS];
    const meant = findClosestName(name, known);
    return `${name} is not an available function; ${meant === undefined ? `known: ${known.join(', ')}` : `did you mean ${meant}?`}`;
  }
  const [, over, [variable, ...inside]] = node.args;
  const entry = variable?.op === 'id' ? variable.args : '';
  // Each value is then read only once, however deep the loops are nested.
  if (!isAllowedLoopSource(over, loops[0])) {
    const allowed = loops[0] === undefined ? 'data, such as inputs.files' : `a part of ${loops[0]}`;
    return `${name} must iterate over ${allowed}, given ${over.input.slice(over.start, over.end)}`;
  }
  return inspectNode(over, loops, reading) ?? inspectNodes(inside, [entry, ...loops], reading);
}

/** Finds a time zone, a time or a duration with which a condition could never be evaluated. */
function checkTimeConstant(node: ASTNode & { readonly op: 'call' | 'rcall' }): string | undefined {
  const [name] = node.args;
  const given = node.op === 'call' ? node.args[1] : node.args[2];
  const [text, zone] = given.map((each) =>
    each.op === 'value' && typeof each.args === 'string' ? each.args : undefined,
  );
  if (name === 'timestamp' && given.length > 1 && (text === undefined || zone === undefined))
    return zone === undefined ? undefined : checkTimeZone(zone);
  if (text === undefined) return undefined;
  if (TIME_FUNCTIONS.includes(name)) return checkTimeZone(text);
  if (name === 'timestamp') return checkTimeText(text, zone);
  return name === 'duration' ? checkDurationText(text) : undefined;
}

/** Finds a comparison such as `now.getMonth() == 12`, which is meant for December. */
function checkTimeComparison(node: ASTNode): string | undefined {
  if (node.op !== '==' && node.op !== '!=' && node.op !== '>=' && node.op !== 'in') return undefined;
  const [part, other] = node.args;
  if (part.op !== 'rcall') return undefined;
  return (other.op === 'list' ? other.args : [other])
    .map((each) => (each.op === 'value' ? checkTimeValue(part.args[0], Number(each.args)) : undefined))
    .find((fault) => fault !== undefined);
}

function inspectNodes(
  nodes: readonly ASTNode[],
  loops: readonly string[],
  reading: ExpressionAnalysis,
): string | undefined {
  for (const node of nodes) {
    const fault = inspectNode(node, loops, reading);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

function isAllowedLoopSource(node: ASTNode, outerLoopVariable: string | undefined): boolean {
  if (node.op === 'rcall' && node.args[0] === 'filter') return isAllowedLoopSource(node.args[1], outerLoopVariable);
  const [first] = readNamePath(node) ?? [];
  return first !== undefined && (outerLoopVariable === undefined || first === outerLoopVariable);
}

/** Returns the names in `inputs.files` or `stages["look-up"].status`; undefined for other expressions. */
function readNamePath(node: ASTNode): string[] | undefined {
  if (node.op === 'id') return [node.args];
  if (node.op !== '.' && node.op !== '[]') return undefined;
  const [of, member] = node.args;
  const name = typeof member === 'string' ? member : member.op === 'value' ? member.args : undefined;
  const path = readNamePath(of);
  return path !== undefined && typeof name === 'string' ? [...path, name] : undefined;
}

function canNameExist(value: Json, [name, ...rest]: readonly string[]): boolean {
  // The type check handles values that are not objects.
  if (name === undefined || value === ANYTHING || typeof value !== 'object' || value === null || Array.isArray(value)) {
    return true;
  }
  return Object.hasOwn(value, name) && canNameExist(value[name] ?? null, rest);
}

/** The library finds the type of an object by its `constructor`, so one with a member of this name becomes a Map. */
function toCelValue(value: Json): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(toCelValue);
  const members = Object.entries(value).map(([name, member]) => [name, toCelValue(member)] as const);
  return Object.hasOwn(value, 'constructor') ? new Map(members) : Object.fromEntries(members);
}

/** Converts CEL values to JSON, which has neither BigInt nor NaN. */
function toJson(value: unknown): Json {
  if (typeof value === 'boolean') return value;
  const text = JSON.stringify(value, (_, each: unknown) => {
    if (typeof each === 'number' && !Number.isFinite(each)) throw new Error(`returns ${each}, which is not a number`);
    if (each instanceof Map) return Object.fromEntries(each) as unknown;
    if (typeof each !== 'bigint') return each;
    if (Number.isSafeInteger(Number(each))) return Number(each);
    throw new Error(`returns ${each}, which would lose digits as a number; keep it as a string`);
  });
  return JSON.parse(text) as Json;
}

function countValues(value: Json): number {
  if (typeof value !== 'object' || value === null) return 1;
  return Object.values(value).reduce((sum: number, member) => sum + countValues(member), 1);
}

export function listChildNodes(args: unknown): ASTNode[] {
  if (Array.isArray(args)) return args.flatMap(listChildNodes);
  return typeof args === 'object' && args !== null && 'op' in args ? [args as ASTNode] : [];
}

function inferCelSchema(members: readonly (readonly [string, Json])[]): ObjectSchema {
  return Object.fromEntries(
    members.map(([name, value]) => {
      const inside = isRecord(value) ? Object.entries(value) : [];
      return [name, inside.length === 0 ? getCelType(value) : inferCelSchema(inside)];
    }),
  );
}

function getCelType(value: Json): string {
  if (Array.isArray(value)) return 'list';
  const types: Partial<Record<string, string>> = { string: 'string', number: 'double', boolean: 'bool' };
  return types[typeof value] ?? 'dyn';
}
