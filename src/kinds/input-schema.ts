import type { Json, JsonObject } from '../contract/json.ts';
import { omitUnusedDefinitions } from '../lib/json-schema/unused-definitions.ts';
import { mapValues } from '../lib/json-schema/walk.ts';
import { toPortableRoot, toPortableSchema } from './portable-schema.ts';

// The keywords that contain other schemas. The rest, such as `default`, contain data.
const SCHEMA_KEYWORDS = new Set(
  'items additionalItems contains additionalProperties allOf anyOf oneOf not if then else'.split(' '),
);
const SCHEMA_MAP_KEYWORDS = new Set(['properties', 'patternProperties', 'dependencies', 'definitions', '$defs']);

/** The part of https://standardschema.dev/json-schema that is used. */
interface ConvertibleSchema {
  readonly '~standard': { readonly jsonSchema: { input(options: object): JsonObject } };
}

/** Returns the JSON Schema of a kind's `{ target, payload }`. */
export function toInputSchema(kind: { readonly target?: unknown; readonly payload?: unknown }): JsonObject {
  const properties = {
    target: convert(kind.target, '#/properties/target'),
    payload: convert(kind.payload, '#/properties/payload'),
  };
  return { type: 'object', properties, required: ['target', 'payload'], additionalProperties: false };
}

/** Returns the JSON Schema of a tool that takes a payload's fields as its arguments. */
export function toArgumentsSchema(payload: unknown): JsonObject {
  return toPortableRoot(convert(payload, '#'));
}

/** `root` is the pointer to the schema's place in the model's tool. */
function convert(schema: unknown, root: string): JsonObject {
  try {
    const options = { target: 'draft-07', libraryOptions: { unrepresentable: 'any' } };
    const { $schema: _, ...converted } = (schema as ConvertibleSchema)['~standard'].jsonSchema.input(options);
    return adapt(omitUnusedDefinitions({ type: 'object', ...converted }), root);
  } catch {
    // Not every library can convert its schemas. The kind still validates each action.
    return adapt({ type: 'object' }, root);
  }
}

/** Returns a copy of a schema that works inside a model's tool. */
function adapt(original: JsonObject, root: string): JsonObject {
  const schema = toPortableSchema(original);
  const adapted = mapValues(schema, (value, keyword) => {
    if (SCHEMA_KEYWORDS.has(keyword)) return adaptNested(value, root);
    return SCHEMA_MAP_KEYWORDS.has(keyword) ? mapValues(value as JsonObject, (each) => adaptNested(each, root)) : value;
  });
  const { $ref } = schema;
  if (typeof $ref === 'string') adapted.$ref = $ref.replace(/^#/, root);
  // The AI SDK replaces anything but a schema with `false`, which would only allow an empty object.
  if (isOpenObject(schema)) adapted.additionalProperties = {};
  return adapted;
}

function adaptNested(value: Json, root: string): Json {
  if (Array.isArray(value)) return value.map((each) => adaptNested(each, root));
  if (typeof value !== 'object' || value === null) return value;
  return Object.keys(value).length === 0 ? { description: 'Any JSON value' } : adapt(value, root);
}

function isOpenObject({ type, properties, additionalProperties }: JsonObject): boolean {
  if (additionalProperties !== undefined) return additionalProperties === true;
  return properties === undefined && [type].flat().includes('object');
}
