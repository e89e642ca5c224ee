import { ownValue } from '../values/own-value.ts';
import type { Json, JsonObject } from './json.ts';

export function readAtPath(within: object, path: readonly string[]): Json | undefined {
  let value: unknown = within;
  for (const name of path)
    value = typeof value === 'object' && value !== null ? ownValue(value as JsonObject, name) : undefined;
  return value as Json | undefined;
}

/** Returns a copy with a new value at a path. It stays as it is if the parent of the value is missing. */
export function writePath(within: Json | undefined, [name, ...rest]: readonly string[], value: Json): Json {
  if (name === undefined) return value;
  if (typeof within !== 'object' || within === null) return within ?? null;
  if (Array.isArray(within))
    return within.map((each, index) => (String(index) === name ? writePath(each, rest, value) : each));
  if (rest.length > 0 && !Object.hasOwn(within, name)) return within;
  return { ...within, [name]: writePath(within[name], rest, value) };
}

/** Returns whether a list has a path such as `fields.stage`, or a value that contains it, such as `fields`. */
export function coversPath(names: readonly string[], path: string): boolean {
  return names.some((name) => `${path}.`.startsWith(`${name}.`));
}
