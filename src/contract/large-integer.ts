import { createFault, type Fault } from './issues.ts';

/**
 * Describes how an integer beyond 2^53 would change, since a double cannot hold it. Returns undefined for other
 * numbers.
 */
export function validateIntegerSize(value: number, written = String(value)): string | undefined {
  if (!Number.isInteger(value) || Number.isSafeInteger(value)) return undefined;
  const change = written === String(value) ? '' : `, and would become ${value}`;
  return `${written} is too large for a number${change}; write it as text: "${written}"`;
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
