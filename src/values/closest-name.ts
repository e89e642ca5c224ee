import { distance } from 'fastest-levenshtein';

/** Returns the name that was probably meant, or undefined if none is similar. */
export function findClosestName(input: string, names: readonly string[]): string | undefined {
  // Longer names are no typing errors, and comparing them is slow.
  if (input.length > 100) return undefined;
  // The unit is easily forgotten: timeout for timeoutSeconds.
  const withUnit = names.find((name) => /^(?:seconds|ms)$/i.test(name.slice(input.length)) && name.startsWith(input));
  if (withUnit !== undefined && !names.includes(input)) return withUnit;
  const maxEdits = Math.min(2, Math.floor(input.length / 2));
  const near = names.map((name) => ({ name, edits: distance(input.toLowerCase(), name.toLowerCase()) }));
  return near.filter(({ edits }) => edits <= maxEdits).sort((a, b) => a.edits - b.edits)[0]?.name;
}
