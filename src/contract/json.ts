import { z } from 'zod';
import { tryParseJson, type Json } from '../values/json.ts';
import { MAX_JSON_DEPTH } from '../values/recordable-json.ts';
import { hasPlainPrototype, isWellFormedUnicode } from './canonical.ts';

export { tryParseJson, type Json };
export type JsonObject = { [name: string]: Json };

/** Any JSON value, returned as the same object, because the signature covers exactly what was given. */
export const JsonValue = z.custom<Json>().superRefine((value, context) => validateJson(value, context));

const AN_OBJECT = 'must be an object of JSON data';

/** A JSON object, returned as the same object. */
export const JsonObject = z.custom<JsonObject>().superRefine((value, context) => {
  if (isNonNullPlainObject(value)) validateJson(value, context);
  else context.addIssue({ code: 'custom', message: AN_OBJECT, params: { expected: 'object' }, continue: false });
});

// Levels that a record adds around its data.
const RECORD_LEVELS = 10;

/** A record around other data. It may be nested deeper than them, so that all accepted data can be recorded. */
export const JsonRecord = z.custom<JsonObject>(
  (value) => isNonNullPlainObject(value) && isJson(value, -RECORD_LEVELS),
  AN_OBJECT,
);

/** Adds an issue for the first part of a value that is not JSON data. */
function validateJson(value: unknown, context: z.RefinementCtx): void {
  if (isJson(value, 0)) return;
  if (value === undefined) {
    context.addIssue({ code: 'custom', message: 'must be JSON data', continue: false });
    return;
  }
  const { path, message } = findNonJson(value, [], []) ?? { path: [], message: TOO_DEEP };
  context.addIssue({ code: 'custom', path: [...path], message, params: { isSentence: true }, continue: false });
}

function isJson(value: unknown, currentDepth: number): boolean {
  if (typeof value === 'string') return isWellFormedUnicode(value);
  if (value === null || typeof value === 'boolean') return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (currentDepth > MAX_JSON_DEPTH) return false;
  // `every` skips holes.
  if (Array.isArray(value)) return Array.from(value).every((item) => isJson(item, currentDepth + 1));
  return (
    isNonNullPlainObject(value) &&
    Object.entries(value).every(([name, member]) => isWellFormedUnicode(name) && isJson(member, currentDepth + 1))
  );
}

/** Excludes class instances such as Map, which have no JSON form. */
function isNonNullPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && hasPlainPrototype(value);
}

interface NonJsonPart {
  readonly path: readonly (string | number)[];
  /** What is wrong, and how to correct it. */
  readonly message: string;
}

const TOO_DEEP = `the data is nested deeper than ${MAX_JSON_DEPTH} levels; flatten the data, or pass the data as an artifact`;

/** Finds the first part of a value that is not JSON data. `ancestors` are its parent objects, to detect cycles. */
function findNonJson(value: unknown, path: readonly (string | number)[], ancestors: object[]): NonJsonPart | undefined {
  if (typeof value !== 'object' || value === null) {
    const message = describeNonJsonLeaf(value, typeof path.at(-1) === 'number');
    return message === undefined ? undefined : { path, message };
  }
  if (ancestors.includes(value)) return { path, message: 'the value contains itself; leave out the inner reference' };
  if (path.length > MAX_JSON_DEPTH) return { path: path.slice(0, 3), message: TOO_DEEP };
  if (!Array.isArray(value) && !hasPlainPrototype(value)) return { path, message: describeNonPlainObject(value) };
  const members: (readonly [string | number, unknown])[] = Array.isArray(value)
    ? Array.from(value, (item, index) => [index, item] as const)
    : Object.entries(value);
  for (const [name, member] of members) {
    if (typeof name === 'string' && !isWellFormedUnicode(name))
      return { path, message: `the name of a field is invalid: ${NOT_UNICODE}` };
    const found = findNonJson(member, [...path, name], [...ancestors, value]);
    if (found !== undefined) return found;
  }
  return undefined;
}

const NOT_UNICODE = 'the text contains half a character (a lone surrogate); correct the text';

function describeNonJsonLeaf(value: unknown, isInList: boolean): string | undefined {
  switch (typeof value) {
    case 'undefined':
      return `undefined is not JSON data; ${isInList ? 'write null, or leave out the entry' : 'leave out the field'}`;
    case 'function':
      return 'a function is not JSON data; leave out the function';
    case 'symbol':
      return 'a symbol is not JSON data; write the symbol as text';
    case 'bigint':
      return 'a BigInt is not JSON data; write the number as text';
    case 'number':
      return Number.isFinite(value) ? undefined : `${value} is not JSON data; write null or a string`;
    case 'string':
      return isWellFormedUnicode(value) ? undefined : NOT_UNICODE;
    default:
      return undefined;
  }
}

const REMEDIES: Readonly<Record<string, string>> = {
  Date: 'write the date as text, with toISOString()',
  Map: 'write the map as an object, with Object.fromEntries()',
  Set: 'write the set as a list, with [...set]',
};

function describeNonPlainObject(value: object): string {
  const type = (value.constructor as { name?: string } | undefined)?.name || 'a class';
  const isBytes = ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
  const remedy = REMEDIES[type] ?? (isBytes ? 'write the bytes as text, such as base64' : 'write a plain object');
  return `an instance of ${type} is not JSON data; ${remedy}`;
}
