import { createFault, type Fault } from './issues.ts';
import type { Json } from './json.ts';

/**
 * Describes how an integer beyond 2^53 would change, since a double cannot hold it. Returns undefined for other
 * numbers.
 */
export function validateIntegerSize(value: number, written = String(value)): string | undefined {
  if (!Number.isInteger(value) || Number.isSafeInteger(value)) return undefined;
  // These digits may be the rounded ones, and a model would copy them from the message.
  if (written === String(value))
    return 'the integer is too large for a number, and may have been rounded; send it as a string, with the digits from its original source';
  return `${written} is too large for a number, and would become ${value}; write it as text: "${written}"`;
}

/** Finds the first integer beyond 2^53 in a program's input. */
export function findLargeInteger(value: unknown, path: readonly (string | number)[] = []): Fault | undefined {
  if (typeof value === 'number') {
    const message = validateIntegerSize(value);
    return message === undefined ? undefined : createFault(path, message);
  }
  if (typeof value !== 'object' || value === null) return undefined;
  for (const [name, member] of Object.entries(value)) {
    const found = findLargeInteger(member, [...path, Array.isArray(value) ? Number(name) : name]);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns why an action with these values mustn't run: a rounded ID names another account. */
export function explainLargeInteger(values: unknown): string | undefined {
  const large = findLargeInteger(values);
  return large && `${large.path}: ${large.message}.`;
}

/** Replaces the integers that decoding may have rounded, so that no later step takes one for the real ID. */
export function omitRoundedIntegers(data: Json): Json {
  if (findLargeInteger(data) === undefined) return data;
  const isRounded = (value: unknown): boolean => typeof value === 'number' && validateIntegerSize(value) !== undefined;
  const text = JSON.stringify(data, (_name, value: unknown) => (isRounded(value) ? '(an integer above 2^53)' : value));
  return JSON.parse(text) as Json;
}
