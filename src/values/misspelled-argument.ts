import { isRecord } from './own-value.ts';

/** Go's parser ignores the case of keys. */
export function findVariant(object: object, names: readonly string[]): string | undefined {
  const folded = names.map((name) => name.toUpperCase());
  return Object.keys(object).find((key) => !names.includes(key) && folded.includes(key.toUpperCase()));
}

/** Returns an argument that a server could take for a declared one, while rules do not. */
export function findMisspelledArgument(value: unknown, schema: unknown): string | undefined {
  if (!isRecord(schema)) return undefined;
  const { properties, items } = schema;
  if (Array.isArray(value)) return value.map((each) => findMisspelledArgument(each, items)).find(Boolean);
  if (!isRecord(value) || !isRecord(properties)) return undefined;
  const nested = Object.entries(properties).map(([name, each]) => findMisspelledArgument(value[name], each));
  return findVariant(value, Object.keys(properties)) ?? nested.find(Boolean);
}
