import { validate, type Validation } from '../arguments.ts';
import { evaluate, field, invoke, isObject, isPlainObject, toText, tryTo, type Fields } from '../values.ts';

/** What a tool's schema makes of stored arguments. */
export interface Reparsed {
  readonly value?: unknown;
  /** Why the schema refuses them. A schema with a transform may refuse its own output. */
  readonly problem?: string;
  /** Changes if the schema treats these arguments differently. Missing without a schema. */
  readonly digest?: string;
}

const AI_SDK_SCHEMA = Symbol.for('vercel.ai.schema');

export async function reparse(given: unknown, json: unknown): Promise<Reparsed> {
  if (given === undefined) return { value: json };
  const { value, issues } = await parse(given, json).catch((error: unknown): Validation => ({
    issues: [{ message: toText(error) }],
  }));
  if (issues === undefined) return { value, digest: await digestOf({ value }) };
  // The messages can change with the version of the schema's library.
  const paths = issues.map(({ path = [] }) => path.map((step) => String(field(step, 'key') ?? step)).join('.'));
  const problem = issues.map(({ message }, at) => (paths[at] ? `${paths[at]}: ${message}` : message)).join('; ');
  return { problem, digest: await digestOf({ refused: [...paths].sort() }) };
}

async function parse(given: unknown, json: unknown): Promise<Validation> {
  // The AI SDK also takes a function that returns the schema.
  const schema = field(given, '~standard') === undefined ? evaluate(given) : given;
  // A transform may change its input.
  const copy = structuredClone(json);
  if (!isObject(schema) || '~standard' in schema) return validate(schema, copy);
  if (AI_SDK_SCHEMA in schema) return parseForAiSdk(schema, copy);
  return schema['type'] === 'object' ? checkJsonSchema(schema, copy) : validate(schema, copy);
}

async function parseForAiSdk(schema: Fields, json: unknown): Promise<Validation> {
  if (schema['validate'] === undefined) return checkJsonSchema(await schema['jsonSchema'], json);
  const { success, value, error } = (await invoke(schema, 'validate', json)) as Fields;
  if (success === true) return { value };
  return { issues: (field(error, 'issues') as Validation['issues']) ?? [{ message: toText(error) }] };
}

/** Checks the names and types of the arguments. A complete validator would be a dependency. */
function checkJsonSchema(schema: unknown, json: unknown): Validation {
  const input = isObject(json) ? json : {};
  const required = (field(schema, 'required') ?? []) as string[];
  const issues = required.filter((name) => !(name in input)).map((name) => ({ message: 'is required', path: [name] }));
  for (const [name, value] of Object.entries(input)) {
    const property = field(field(schema, 'properties'), name);
    const types = [field(property, 'type') ?? []].flat() as string[];
    if (property === undefined && field(schema, 'additionalProperties') === false)
      issues.push({ message: 'is unknown', path: [name] });
    if (types.length > 0 && !types.some((type) => hasType(value, type)))
      issues.push({ message: `must be ${types.join(' or ')}`, path: [name] });
  }
  return issues.length === 0 ? { value: json } : { issues };
}

function hasType(value: unknown, type: string): boolean {
  if (value === null) return type === 'null';
  if (Array.isArray(value)) return type === 'array';
  return type === 'integer' ? Number.isInteger(value) : type === typeof value;
}

async function digestOf(value: unknown): Promise<string> {
  const text = tryTo(() => JSON.stringify(value, sortMembers)) ?? '';
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text));
  return btoa(String.fromCharCode(...new Uint8Array(hash, 0, 12)));
}

/** Mandate does not keep the order of members. */
function sortMembers(_name: string, value: unknown): unknown {
  if (!isPlainObject(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)));
}
