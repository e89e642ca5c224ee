import { Ajv2020, type ErrorObject, type ValidateFunction } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import type { ActivityKind } from '../contract/dispatch/activity-kind.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import { errorMessage } from '../contract/text.ts';
import { isRecord } from '../values/own-value.ts';
import type { Schema, StandardResult } from '../kinds/define-kind.ts';

type Part = 'target' | 'payload';

// Unlike zod's converter, Ajv refuses a misspelt keyword instead of ignoring it.
const ajv = new Ajv2020({
  allErrors: true,
  useDefaults: true,
  addUsedSchema: false,
  logger: false,
  // Without a type, `maximum: 5` accepts "9000", which Pydantic converts to a number.
  strictTypes: true,
  allowUnionTypes: true,
  // Otherwise 19.99 isn't a multiple of 0.01.
  multipleOfPrecision: 6,
  // Pydantic adds this hint to a `oneOf`, which is enforced without it.
  keywords: ['discriminator'],
  // Inlining would move the defaults of an optional Pydantic model into its `anyOf`, where Ajv refuses them.
  inlineRefs: false,
});
formats.default(ajv);

/** Compiles an activity kind's JSON Schemas. Throws if they're invalid, or don't fit its other settings. */
export function createActivitySchemas(kind: ActivityKind): Record<Part, Schema<JsonObject>> {
  const { inputs, args, key = [] } = kind;
  if (kind.target?.['additionalProperties'] || kind.target?.['patternProperties'])
    throw new Error('target must list all of its fields under "properties"');
  const target = completeSchema({ properties: {}, ...kind.target });
  const taken = [...inputs, ...listFields(target)];
  const isInPayload = (name: string): boolean => !taken.includes(name);
  const payload = completeSchema(kind.payload ?? describeArguments(args?.filter(isInPayload)));

  const fault = validateFieldNames(kind, [...taken, ...listFields(payload)], isClosed(payload));
  if (fault !== undefined) throw new Error(fault);
  const keyInTarget = key.filter((name) => listFields(target).includes(name));
  return {
    target: toSchema('target', requireFields(target, keyInTarget), inputs),
    payload: toSchema('payload', requireFields(payload, key.filter(isInPayload)), taken),
  };
}

function completeSchema({ $schema: _dialect, ...schema }: JsonObject): JsonObject {
  return closeObjects({ type: 'object', ...schema });
}

/** An object that lists its fields refuses others, so that `Amount` can't get around a limit on `amount`. */
function closeObjects(schema: JsonObject): JsonObject {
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

function describeArguments(names: string[] | undefined): JsonObject {
  if (names === undefined) return {};
  return { properties: Object.fromEntries(names.map((name) => [name, {}])), required: names };
}

function requireFields(schema: JsonObject, names: readonly string[]): JsonObject {
  const { required = [] } = schema;
  if (names.length === 0 || !Array.isArray(required)) return schema;
  return { ...schema, required: [...new Set([...required, ...names])] };
}

function listFields({ properties }: JsonObject): string[] {
  return isRecord(properties) ? Object.keys(properties) : [];
}

function isClosed(schema: JsonObject): boolean {
  return schema['additionalProperties'] === false && !('patternProperties' in schema);
}

function validateFieldNames(
  { args, key = [] }: ActivityKind,
  fields: readonly string[],
  isComplete: boolean,
): string | undefined {
  const repeated = findRepeatedName(fields);
  if (repeated !== undefined) return `the field ${repeated} must only appear once in inputs, target and payload`;
  if (!isComplete) return args && 'with "args", payload must list all of its fields under "properties"';
  const unknown = [...key, ...(args ?? [])].find((name) => !fields.includes(name));
  if (unknown !== undefined) return `"key" or "args" names ${unknown}, which isn't in inputs, target or payload`;
  const unused = args && fields.find((name) => !args.includes(name));
  return unused && `the field ${unused} wouldn't reach the activity; add it to "args"`;
}

/** Go reads `Tenant` as `tenant`, and protobuf reads `tenantId` as `tenant_id`, so one could override the other. */
function findRepeatedName(names: readonly string[]): string | undefined {
  const seen = new Set<string>();
  for (const name of names) {
    const folded = name
      .toUpperCase()
      .toLowerCase()
      .replaceAll(/(?!^)[_-]/g, '');
    if (seen.has(folded)) return name;
    seen.add(folded);
  }
  return undefined;
}

function toSchema(part: Part, schema: JsonObject, taken: readonly string[]): Schema<JsonObject> {
  const isValid = compileSchema(part, schema);
  const unlisted = (schema['required'] as string[] | undefined)?.find((name) => !listFields(schema).includes(name));
  if (unlisted !== undefined && isClosed(schema))
    throw new Error(`${part} requires ${unlisted}, which isn't under "properties"`);
  const validate = (value: unknown): StandardResult<JsonObject> => {
    const names = new Set([...listFields(schema), ...Object.keys(value ?? {})]);
    const repeated = findRepeatedName([...taken, ...names]);
    if (repeated !== undefined)
      return {
        issues: [
          {
            path: [repeated],
            message: 'the run sets this field, or another field has nearly the same name; leave it out',
          },
        ],
      };
    return isValid(value) ? { value } : { issues: (isValid.errors ?? []).map(toIssue) };
  };
  const standard = { version: 1, validate, jsonSchema: { input: () => schema } } as const;
  return { '~standard': standard };
}

function compileSchema(part: Part, schema: JsonObject): ValidateFunction<JsonObject> {
  if (schema['type'] !== 'object')
    throw new Error(`${part} must have the type "object"; for other arguments, use "args"`);
  try {
    // Ajv's own `$async` would make every value pass.
    return ajv.compile<JsonObject>({ ...schema, $async: false });
  } catch (cause) {
    throw new Error(
      `${part} must be a JSON Schema, with its fields and their types under "properties" (${errorMessage(cause)})`,
      {
        cause,
      },
    );
  }
}

function toIssue({ instancePath, keyword, params, message = keyword }: ErrorObject): {
  path: string[];
  message: string;
} {
  const path = instancePath.split('/').slice(1);
  if (keyword === 'additionalProperties')
    return { path: [...path, String(params['additionalProperty'])], message: 'unknown field' };
  return { path, message: keyword === 'enum' ? `must be one of ${JSON.stringify(params['allowedValues'])}` : message };
}
