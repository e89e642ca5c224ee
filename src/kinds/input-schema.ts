import type { JsonObject } from '../contract/json.ts';

/** The part of https://standardschema.dev/json-schema that is used. */
interface ConvertibleSchema {
  readonly '~standard': { readonly jsonSchema: { input(options: object): JsonObject } };
}

/** Returns the JSON Schema of a kind's `{ target, payload }`. */
export function toInputSchema(kind: { readonly target?: unknown; readonly payload?: unknown }): JsonObject {
  const properties = { target: convert(kind.target, 'target'), payload: convert(kind.payload, 'payload') };
  return { type: 'object', properties, required: ['target', 'payload'], additionalProperties: false };
}

function convert(schema: unknown, part: string): JsonObject {
  try {
    const options = { target: 'draft-07', libraryOptions: { unrepresentable: 'any' } };
    const { $schema: _, ...converted } = (schema as ConvertibleSchema)['~standard'].jsonSchema.input(options);
    // References start at the root, which is now two levels up.
    return JSON.parse(JSON.stringify({ type: 'object', ...converted }), (name, value: unknown) =>
      name === '$ref' && typeof value === 'string' ? value.replace(/^#/, `#/properties/${part}`) : value,
    ) as JsonObject;
  } catch {
    // Not every library can convert its schemas. The kind still validates each action.
    return { type: 'object' };
  }
}
