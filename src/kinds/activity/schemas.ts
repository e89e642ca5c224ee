import { Ajv2020, type ErrorObject, type ValidateFunction } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import type { ActivityKind } from '../../contract/dispatch/activity-kind.ts';
import type { JsonObject } from '../../contract/json.ts';
import { errorMessage } from '../../contract/text.ts';
import { isRecord } from '../../values/own-value.ts';
import type { Schema, StandardResult } from '../define-kind.ts';

type Part = 'target' | 'payload';

// Unlike zod's converter, Ajv refuses a misspelt keyword, and enforces a limit on a field that has no type.
const ajv = new Ajv2020({
  allErrors: true,
  useDefaults: true,
  addUsedSchema: false,
  logger: false,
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

/** A schema that lists its fields refuses others, so that the agent can correct a misspelt one. */
function completeSchema({ $schema: _dialect, ...schema }: JsonObject): JsonObject {
  return { type: 'object', ...('properties' in schema && { additionalProperties: false }), ...schema };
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
  const validate = (value: unknown): StandardResult<JsonObject> => {
    const repeated = findRepeatedName([...taken, ...Object.keys(value ?? {})]);
    if (repeated !== undefined)
      return { issues: [{ path: [repeated], message: 'the run or another field already sets this; leave it out' }] };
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
    throw new Error(`${part} must be a JSON Schema, with its fields under "properties" (${errorMessage(cause)})`, {
      cause,
    });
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
