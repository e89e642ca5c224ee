import type { Json, JsonObject } from '../contract/json.ts';
import { findSchemaAt } from '../lib/json-schema/walk.ts';
import { isRecord } from '../values/own-value.ts';

// OpenAI rejects lookarounds, and whatever Python's `re` can't compile.
const UNPORTABLE_SYNTAX = [
  /\(\?[^:]/, // lookarounds and named groups
  /\\(?![bBdDfnrsStvwWx]|u[^{])[A-Za-z1-9]/, // backreferences, \p{L} and \u{1f600}
  /\[\^?\]/, // [^]
  /\[[^\]]*(?:\\[dsw]-[^\]]|[^\]]-\\[dsw])/i, // [\w-.]
];

const NOT_AT_ROOT = ['$ref', 'allOf', 'anyOf', 'oneOf', 'not', 'if', 'then', 'else', 'enum', 'const'];

/**
 * Loosens one level of a schema until Anthropic and OpenAI both accept it, because one bad tool fails the model's whole
 * request. The kind still validates each action with its own schema.
 */
export function toPortableSchema(schema: JsonObject): JsonObject {
  return omitUnportablePattern(describeKeys(toPlainList(schema)));
}

/** Both reject a union at the top of a tool's schema, and OpenAI needs `properties` there. The parts' fields move up. */
export function toPortableRoot(root: JsonObject): JsonObject {
  const parts = listParts(root, root);
  const choices = new Map<string, Map<string, Json>>();
  for (const [name, field] of parts.flatMap(({ properties }) => Object.entries(properties ?? {}) as [string, Json][]))
    choices.set(name, (choices.get(name) ?? new Map<string, Json>()).set(JSON.stringify(field), field));
  const fields = [...choices].map(([name, each]) => {
    const anyOf = [...each.values()];
    return [name, anyOf.length === 1 ? anyOf[0] : { anyOf }];
  });

  const entries = Object.entries(root).filter(([keyword]) => keyword !== 'unevaluatedProperties');
  const kept = Object.fromEntries(entries.filter(([keyword]) => !NOT_AT_ROOT.includes(keyword)));
  const moved = entries.filter(([keyword]) => NOT_AT_ROOT.includes(keyword));
  const plain = { ...kept, type: 'object', properties: Object.fromEntries(fields) as JsonObject };
  return moved.length === 0 ? plain : addDescription(plain, 'The arguments must also match', Object.fromEntries(moved));
}

/** Returns a schema, and those that describe the same object. */
function listParts(schema: JsonObject, root: JsonObject): JsonObject[] {
  const parts = new Set([schema]);
  for (const { $ref, allOf, anyOf, oneOf, then, else: otherwise } of parts)
    for (const part of [findSchemaAt(root, $ref), allOf, anyOf, oneOf, then, otherwise].flat())
      if (isRecord(part)) parts.add(part);
  return [...parts];
}

/** Anthropic rejects the tuples of draft 7, and OpenAI needs a single schema in `items` for every list. */
function toPlainList(schema: JsonObject): JsonObject {
  const { items, additionalItems: rest, ...list } = schema;
  if (items === undefined && [schema['type']].flat().includes('array')) return { ...list, items: {} };
  if (!Array.isArray(items)) return schema;

  const members: Json[] = typeof rest === 'object' ? [...items, rest] : items;
  const distinct = [...new Map(members.map((member) => [JSON.stringify(member), member])).values()];
  if (rest === false) list['maxItems'] = items.length;
  if (distinct.length <= 1) return { ...list, items: distinct[0] ?? {} };
  const label = typeof rest === 'object' ? 'The first items, in order' : 'The items, in order';
  return addDescription({ ...list, items: { anyOf: distinct } }, label, items);
}

/** OpenAI rejects `propertyNames`, and compiles the keys of `patternProperties`. */
function describeKeys({ propertyNames, ...schema }: JsonObject): JsonObject {
  const { patternProperties = {}, ...rest } = schema;
  if (!Object.keys(patternProperties as JsonObject).every(isPortablePattern))
    return addDescription({ ...rest, additionalProperties: true }, 'Values by key pattern', patternProperties);
  const restrictsKeys = Object.keys(propertyNames ?? {}).some((keyword) => keyword !== 'type');
  return restrictsKeys ? addDescription(schema, 'Each key', propertyNames) : schema;
}

function omitUnportablePattern(schema: JsonObject): JsonObject {
  const { pattern, ...rest } = schema;
  return typeof pattern === 'string' && !isPortablePattern(pattern) ? rest : schema;
}

function isPortablePattern(pattern: string): boolean {
  const withoutLiterals = pattern.replace(/\\\W/g, '_');
  return !UNPORTABLE_SYNTAX.some((syntax) => syntax.test(withoutLiterals));
}

function addDescription(schema: JsonObject, label: string, details: Json | undefined): JsonObject {
  const { description } = schema;
  const line = `${label}: ${JSON.stringify(details)}`;
  return { ...schema, description: typeof description === 'string' ? `${description}\n${line}` : line };
}
