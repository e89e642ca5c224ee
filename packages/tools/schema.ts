import { evaluate, field, invoke, isObject, toText, type Fields } from './values.ts';

const AI_SDK_SCHEMA = Symbol.for('vercel.ai.schema');

export interface Validation {
  readonly value?: unknown;
  readonly issues?: readonly Issue[];
}

export interface Issue {
  readonly message: string;
  readonly path?: readonly unknown[] | undefined;
}

export function listSteps({ path = [] }: Issue): string[] {
  return path.map((step) => String(field(step, 'key') ?? step));
}

/** Takes a Standard Schema, or a record of them. Other schemas accept everything. */
export async function validate(schema: unknown, value: unknown): Promise<Validation> {
  const standard = field(schema, '~standard');
  if (isObject(standard)) return (await invoke(standard, 'validate', value)) as Validation;
  const shape = Object.entries(isObject(schema) ? schema : {});
  if (!isObject(schema) || !shape.every(([, each]) => isObject(field(each, '~standard')))) return { value };
  const parsed: Fields = {};
  const issues = [];
  for (const [name, each] of shape) {
    const result = await validate(each, field(value, name));
    parsed[name] = result.value;
    issues.push(...(result.issues ?? []).map(({ message }) => ({ message, path: [name] })));
  }
  return issues.length === 0 ? { value: parsed } : { issues };
}

/** Parses JSON with any form of schema that a framework accepts. */
export async function parseWithSchema(given: unknown, json: unknown): Promise<Validation> {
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
