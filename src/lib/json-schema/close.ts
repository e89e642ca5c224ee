import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord } from '../../values/own-value.ts';

/** An object that lists its fields refuses others, so that `Amount` can't get around a limit on `amount`. */
export function closeObjects(schema: JsonObject): JsonObject {
  const close = (nested: Json): Json => (isRecord(nested) ? closeObjects(nested) : nested);
  const hasFields = 'properties' in schema;
  const closed: JsonObject = { ...(hasFields && { additionalProperties: false }), ...schema };
  for (const [keyword, value] of Object.entries(schema)) {
    if (keyword === 'items') closed[keyword] = close(value);
    else if (['anyOf', 'oneOf'].includes(keyword) && Array.isArray(value) && !hasFields)
      closed[keyword] = value.map(close);
    else if (['properties', '$defs', 'definitions'].includes(keyword) && isRecord(value))
      closed[keyword] = Object.fromEntries(Object.entries(value).map(([name, nested]) => [name, close(nested)]));
  }
  return closed;
}

/** Leaves nested objects open, because a tool may use `properties: {}` for an object with any fields. */
export function closeTopLevel(schema: JsonObject): JsonObject {
  if ('additionalProperties' in schema || 'unevaluatedProperties' in schema) return schema;
  // These can list more fields, which `additionalProperties` wouldn't see.
  const hasParts = ['$ref', 'allOf', 'anyOf', 'oneOf', 'if', 'dependentSchemas'].some((keyword) => keyword in schema);
  if (hasParts) return { ...schema, unevaluatedProperties: false };
  return 'properties' in schema ? { ...schema, additionalProperties: false } : schema;
}
