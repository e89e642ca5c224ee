import type { Json, JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { isRecord } from '../../values/own-value.ts';
import { findSchemaAt, listSchemas, mapSchemas } from './walk.ts';

// These restrict nothing. A `discriminator` comes with a `oneOf`, which is enforced without it.
const ANNOTATIONS = new Set([
  '$schema',
  'discriminator',
  'externalDocs',
  'xml',
  'propertyOrder',
  'propertyOrdering',
  'errorMessage',
  'enumNames',
  'enumDescriptions',
  'markdownDescription',
  'markdownEnumDescriptions',
  'deprecationMessage',
]);

/** Pydantic writes its own names for the limits of a union, or of a field with a validator. */
export const PYDANTIC_LIMITS = {
  ge: 'minimum',
  gt: 'exclusiveMinimum',
  le: 'maximum',
  lt: 'exclusiveMaximum',
  multiple_of: 'multipleOf',
};

const NEEDS_TYPE =
  /^(?:m(?:in|ax)|exclusive|multipleOf$|pattern|format$|required$|uniqueItems$)|(?:items|properties)$/i;
const BESIDE_ROOT_REFERENCE = /^(?:\$(?:schema|id|defs|comment)|definitions|type|title|description|x-.*)$/;

/** Rewrites older drafts, OpenAPI's dialect and the habits of generators as JSON Schema 2020-12. */
export function toCurrentDialect(root: JsonObject): JsonObject {
  const steps = [omitAnnotations, convertTuple, convertExclusiveLimits, convertPydanticLimits, convertNullable];
  return mapSchemas(omitUnusedId(root), (original, { inheritsType }) => {
    const schema = steps.reduce((converted, step) => step(converted), original);
    const lacksType = !inheritsType && !('type' in schema) && Object.keys(schema).some((key) => NEEDS_TYPE.test(key));
    const types = lacksType ? inferTypes(schema, root, []) : undefined;
    return types === undefined ? schema : { ...schema, type: [...new Set(types)] };
  });
}

/** Go's generators, and Pydantic for a recursive model, put the fields in a definition that the root refers to. */
export function inlineRootReference(root: JsonObject): JsonObject {
  const { $ref, allOf, ...rest } = root;
  const isWrapped = $ref === undefined && Array.isArray(allOf) && allOf.length === 1;
  const reference = isWrapped ? allOf[0] : omitUndefined({ $ref, allOf });
  if (!isRecord(reference) || Object.keys(reference).length !== 1) return root;
  if (!Object.keys(rest).every((keyword) => BESIDE_ROOT_REFERENCE.test(keyword))) return root;
  const definition = findSchemaAt(root, reference['$ref']);
  // Its own references and names would mean something else at the root.
  if (definition === undefined || Object.keys(definition).some((key) => /^(?:\$|definitions$)/.test(key))) return root;
  return omitUnusedDefinition({ ...definition, ...rest }, definition, reference['$ref'] as string);
}

function omitUnusedDefinition(root: JsonObject, definition: JsonObject, pointer: string): JsonObject {
  const isUsed = listReferences(root).some((each) => !each.startsWith('#/') || `${each}/`.startsWith(`${pointer}/`));
  const keyword = '$defs' in root ? '$defs' : 'definitions';
  const definitions = root[keyword];
  if (isUsed || !isRecord(definitions)) return root;
  return {
    ...root,
    [keyword]: Object.fromEntries(Object.entries(definitions).filter(([, each]) => each !== definition)),
  };
}

/** An `$id` would break the references of a schema that becomes part of a model's tool. */
function omitUnusedId(root: JsonObject): JsonObject {
  const { $id: _, ...rest } = root;
  const hasOtherIds = listSchemas(rest).some(({ schema }) => '$id' in schema);
  return !hasOtherIds && listReferences(root).every((each) => each.startsWith('#')) ? rest : root;
}

function listReferences(root: JsonObject): string[] {
  return listSchemas(root).flatMap(({ schema: { $ref } }) => (typeof $ref === 'string' ? [$ref] : []));
}

function omitAnnotations({ example, ...schema }: JsonObject): JsonObject {
  const isAnnotation = ([keyword, value]: [string, Json]): boolean =>
    ANNOTATIONS.has(keyword) ||
    keyword.startsWith('x-') ||
    (keyword === 'id' && typeof value === 'string') ||
    (keyword === 'examples' && !Array.isArray(value));
  const kept = Object.fromEntries(Object.entries(schema).filter((entry) => !isAnnotation(entry)));
  return example === undefined ? kept : { examples: [example], ...kept };
}

function convertTuple(schema: JsonObject): JsonObject {
  const { items, additionalItems, ...rest } = schema;
  if (!Array.isArray(items) || 'prefixItems' in schema) return schema;
  return { ...rest, ...(items.length > 0 && { prefixItems: items }), ...omitUndefined({ items: additionalItems }) };
}

/** In draft 4 and OpenAPI 3.0, `exclusiveMinimum: true` changes the meaning of `minimum`. */
function convertExclusiveLimits(schema: JsonObject): JsonObject {
  const converted = { ...schema };
  for (const [flag, keyword] of [
    ['exclusiveMinimum', 'minimum'],
    ['exclusiveMaximum', 'maximum'],
  ] as const) {
    if (schema[flag] === false) delete converted[flag];
    if (schema[flag] === true) converted[flag] = schema[keyword] ?? true;
  }
  return converted;
}

function convertPydanticLimits(schema: JsonObject): JsonObject {
  const converted = { ...schema };
  for (const [name, keyword] of Object.entries(PYDANTIC_LIMITS)) {
    const limit = schema[name];
    if (typeof limit !== 'number' || keyword in schema) continue;
    converted[keyword] = limit;
    delete converted[name];
  }
  return converted;
}

/** Ajv only understands OpenAPI's `nullable` beside a `type`. */
function convertNullable(schema: JsonObject): JsonObject {
  const { nullable, ...rest } = schema;
  if (typeof nullable !== 'boolean' || 'type' in schema) return schema;
  if (!nullable) return rest;
  const { default: fallback, description, ...value } = rest;
  return { ...omitUndefined({ default: fallback, description }), anyOf: [value, { type: 'null' }] };
}

/** Returns the types that a schema allows, or undefined if it might allow any. */
function inferTypes(schema: Json | undefined, root: JsonObject, outer: readonly Json[]): Json[] | undefined {
  if (!isRecord(schema) || outer.includes(schema)) return undefined;
  const infer = (nested: Json | undefined): Json[] | undefined => inferTypes(nested, root, [...outer, schema]);
  const { type, nullable, $ref, allOf, anyOf, oneOf } = schema;
  if (type !== undefined) return [type, nullable === true ? 'null' : []].flat();
  if (nullable === true) return undefined;
  const values = 'const' in schema ? [schema['const']] : schema['enum'];
  if (Array.isArray(values)) return values.map(toTypeName);
  const branches = anyOf ?? oneOf;
  if (Array.isArray(branches)) {
    const types = branches.map(infer);
    return types.every((each) => each !== undefined) ? types.flat() : undefined;
  }
  const parts = [findSchemaAt(root, $ref), ...(Array.isArray(allOf) ? allOf : [])];
  return parts.map(infer).find((types) => types !== undefined);
}

function toTypeName(value: Json | undefined): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}
