import type { Json, JsonObject } from '../../contract/json.ts';
import { evaluateExpression, listPaths } from '../../policy/run/condition.ts';
import { omitNulls } from '../conditions.ts';
import { readPath } from '../show.ts';
import { CHECK_ARGUMENTS, FactFault } from './fault.ts';
import { findUnsafePart } from './joins.ts';
import { keepNeeded } from './keep.ts';
import type { FactPlan } from './plan.ts';
import type { Arguments, NamedSource } from './source.ts';

/** Returns the answer of a source's tool. */
export type Fetch = (source: NamedSource, input: JsonObject) => Promise<Json>;

/** Returns the needed parts of the facts for a call's arguments. A fact is missing if one of its own arguments is. */
export async function gatherFacts({ sources, needs }: FactPlan, input: JsonObject, fetch: Fetch): Promise<JsonObject> {
  const started = new Map<string, Promise<Json | undefined>>();

  const gather = async (names: readonly string[]): Promise<JsonObject> => {
    const wanted = Object.entries(sources).filter(([name]) => names.includes(name));
    const facts = await Promise.all(wanted.map(async ([name, source]) => [name, await start({ ...source, name })]));
    return Object.fromEntries(facts.filter(([, value]) => value !== undefined)) as JsonObject;
  };
  const start = (source: NamedSource): Promise<Json | undefined> => {
    const fact = started.get(source.name) ?? resolve(source);
    started.set(source.name, fact);
    return fact;
  };
  const resolve = async (source: NamedSource): Promise<Json | undefined> => {
    const others = await gather(source.reads.map(([name = '']) => name));
    // CEL limits the number of values that an expression gets.
    const context = keepNeeded(
      others,
      source.reads.map((path) => ({ path })),
    );
    const inputs = listInputs(source, { input, context });
    if (inputs === undefined) return undefined;
    const values = await Promise.all(inputs.map((each) => fetch(source, each)));
    return source.each === undefined ? values[0] : values;
  };

  return keepNeeded(await gather(Object.keys(sources)), needs);
}

/** Returns the arguments of each fetch of a fact, or undefined if one is missing. */
function listInputs(source: NamedSource, names: JsonObject): JsonObject[] | undefined {
  const items = source.each === undefined ? [null] : evaluate(source.each, names, source);
  if (items === undefined) return undefined;
  if (!Array.isArray(items)) throw toArgumentFault(source, `${source.each} is not a list`);
  const inputs = items.map((item) => fillIn(source.with, { ...names, item }, source));
  if (!inputs.includes(undefined)) return inputs as JsonObject[];
  if (inputs.every((each) => each === undefined)) return undefined;
  // One incomplete item must not hide the others from the rules.
  throw toArgumentFault(source, `an item of ${source.each} lacks a value that "with" reads`);
}

function fillIn(template: Arguments, names: JsonObject, source: NamedSource): Json | undefined {
  if (typeof template === 'string') return evaluate(template, names, source);
  if (typeof template !== 'object') return template;
  const members = Object.entries(template).map(([name, each]) => [name, fillIn(each, names, source)] as const);
  if (members.some(([, value]) => value === undefined)) return undefined;
  return (Array.isArray(template) ? members.map(([, value]) => value) : Object.fromEntries(members)) as Json;
}

/** Returns undefined only if each value that an expression reads is missing. After another error, `has` must not be false. */
function evaluate(expression: string, names: JsonObject, source: NamedSource): Json | undefined {
  const first = evaluateExpression(expression, names, { isStrict: true });
  // Under a strict schema, models send null for an argument that they omit.
  const given = first.ok && first.value !== null ? names : (omitNulls(names) as JsonObject);
  const result = given === names ? first : evaluateExpression(expression, given, { isStrict: true });
  if (result.ok && result.value !== null) {
    checkJoins(expression, given, source);
    if (!Number.isInteger(result.value) || Number.isSafeInteger(result.value)) return result.value;
    throw toArgumentFault(source, `${expression} would lose digits; pass a large integer as it is, without int()`);
  }
  const paths = Object.keys(names).flatMap((name) => listPaths(expression, name).map((path) => [name, ...path]));
  if (paths.every((path) => isOmitted(names, path))) return undefined;
  throw toArgumentFault(source, `${expression} cannot be evaluated`, result.ok ? undefined : result.message);
}

function checkJoins(expression: string, names: JsonObject, source: NamedSource): void {
  const part = findUnsafePart(expression, (text) => {
    const result = evaluateExpression(text, names, { isStrict: true });
    return result.ok ? result.value : undefined;
  });
  if (part === undefined) return;
  throw new FactFault(source, {
    cause: 'a value could change the meaning of the query, path or URL that the rules build from it',
    advice: CHECK_ARGUMENTS,
    detail: `${part} isn't plain data in ${expression}; put quotes around it, or use a tool that takes it as a separate argument`,
  });
}

function toArgumentFault(source: NamedSource, cause: string, detail?: string): FactFault {
  return new FactFault(source, { cause, advice: CHECK_ARGUMENTS, detail, isPrivate: true });
}

/** A member of a text is not omitted: the text may be JSON, which the server would read. */
function isOmitted(names: JsonObject, path: readonly string[]): boolean {
  const values = path.map((_, index) => readPath(names, path.slice(0, index + 1).join('.')));
  const end = values.findIndex((value) => value === undefined || value === null);
  return end !== -1 && (end === 0 || typeof values[end - 1] === 'object');
}
