import { listSchemaFields, requireFields, toKindSchema } from '../../../activity-kinds/schemas.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { Schema } from '../../../kinds/define-kind.ts';
import { readJsonSchema, type JsonSchemaReader } from '../../../lib/json-schema/read.ts';
import { readToolSchema } from '../../../lib/json-schema/tool-schema.ts';
import { isRecord } from '../../../values/own-value.ts';

interface FieldSettings {
  readonly inputs?: readonly string[];
  readonly key?: readonly string[] | undefined;
}

/**
 * Reads a tool's input schema, without the fields that the run sets. An argument that the tool doesn't declare is
 * refused, because no rule would know of it. Throws if the settings name such a field.
 */
export function readToolArguments(
  inputSchema: JsonObject,
  { inputs = [], key = [] }: FieldSettings = {},
): JsonSchemaReader {
  const whole = readToolSchema(inputSchema);
  const fields = listSchemaFields(whole.schema);
  const unknown = [...key, ...inputs].find((name) => !fields.includes(name));
  if (unknown !== undefined)
    throw new Error(`"key" or "inputs" names ${unknown}, but the tool's arguments are: ${fields.join(', ') || 'none'}`);

  const own = requireFields(
    omitFields(whole.schema, inputs),
    key.filter((name) => !inputs.includes(name)),
  );
  return key.length + inputs.length === 0 ? whole : readToolSchema(own);
}

/** An MCP tool's arguments are all in the payload. */
export function createToolSchemas(
  reader: JsonSchemaReader,
  inputs: readonly string[],
): Record<'target' | 'payload', Schema<JsonObject>> {
  const empty = readJsonSchema({ properties: {} }, { name: 'target', mode: 'lenient' });
  return { target: toKindSchema('target', empty, []), payload: toKindSchema('payload', reader, inputs) };
}

function omitFields(schema: JsonObject, names: readonly string[]): JsonObject {
  const { properties, required } = schema;
  if (!isRecord(properties)) return schema;
  return {
    ...schema,
    properties: Object.fromEntries(Object.entries(properties).filter(([name]) => !names.includes(name))),
    ...(Array.isArray(required) && { required: required.filter((name) => !names.some((each) => each === name)) }),
  };
}
