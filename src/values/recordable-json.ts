import type { Json } from './json.ts';

/** Deeper data could not be reviewed and would overflow recursive readers. */
export const MAX_JSON_DEPTH = 100;

export function isNestedTooDeeply(value: unknown, depth = 0): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return depth > MAX_JSON_DEPTH || Object.values(value).some((member) => isNestedTooDeeply(member, depth + 1));
}

/** Like `JSON.stringify`, but replaces half a character, as in a text that was cut in an emoji, with U+FFFD. */
export function stringifyWellFormed(value: unknown): string {
  const text = JSON.stringify(value);
  // `JSON.stringify` only escapes a surrogate if it lacks its other half.
  if (!text.includes('\\ud')) return text;
  return text.replaceAll(/\\\\|\\ud[89a-f]../g, (escape) => (escape === '\\\\' ? escape : '\ufffd'));
}

/** Copies a value through JSON. Throws if `JSON.stringify` can't represent it. */
export function toWellFormedJson(value: unknown): Json {
  return JSON.parse(stringifyWellFormed(value)) as Json;
}
