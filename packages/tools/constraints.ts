import { field, isObject, type Fields } from './values.ts';

// Frameworks pass a plain JSON schema to the model's provider, which enforces it in strict mode. An edit never gets there.

type Check = (value: never, limit: never) => boolean;

const isEqual = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

const OF_ANY_VALUE: Readonly<Record<string, Check>> = {
  const: isEqual,
  enum: (value: unknown, choices: unknown[]) => choices.some((each) => isEqual(each, value)),
};

const BY_TYPE: Readonly<Record<string, Readonly<Record<string, Check>> | undefined>> = {
  number: {
    minimum: (value: number, limit: number) => value >= limit,
    maximum: (value: number, limit: number) => value <= limit,
    exclusiveMinimum: (value: number, limit: number) => value > limit,
    exclusiveMaximum: (value: number, limit: number) => value < limit,
  },
  string: {
    minLength: (value: string, limit: number) => Array.from(value).length >= limit,
    maxLength: (value: string, limit: number) => Array.from(value).length <= limit,
    pattern: (value: string, pattern: string) => new RegExp(pattern).test(value),
  },
};

/** Checks edited arguments against the bounds and choices that a JSON schema states directly for them. */
export async function findBrokenConstraint(schema: unknown, edits: Fields): Promise<string | undefined> {
  // A schema with a validator of its own has been asked already.
  if (!isObject(schema) || '~standard' in schema || schema['validate'] !== undefined) return undefined;
  const properties = field((await schema['jsonSchema']) ?? schema, 'properties');
  for (const [name, value] of Object.entries(edits)) {
    for (const [keyword, isMet] of Object.entries({ ...OF_ANY_VALUE, ...BY_TYPE[typeof value] })) {
      const limit = field(field(properties, name), keyword);
      if (limit !== undefined && !isMet(value as never, limit as never))
        return `${name} must meet ${keyword} ${JSON.stringify(limit)}`;
    }
  }
  return undefined;
}
