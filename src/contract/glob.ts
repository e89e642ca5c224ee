const MAX_LENGTH = 500;
// Each further star multiplies the time that a regular expression can take.
const MAX_STARS = 5;

export const GLOB_LIMITS = `${MAX_STARS} stars and ${MAX_LENGTH} characters`;

export function exceedsGlobLimits(glob: string): boolean {
  const plain = glob.replaceAll(/\*+/g, '*');
  return plain.length > MAX_LENGTH || plain.split('*').length > MAX_STARS + 1;
}

/**
 * Returns the source of a regular expression for a shell pattern with `*`, `?` and `[…]`, without `^` and `$`. Patterns
 * that are too long match nothing.
 */
export function toGlobRegExpSource(glob: string): string {
  if (exceedsGlobLimits(glob)) return '(?!)';
  return glob.replaceAll(/\*+/g, '*').replaceAll(/\[[!^]?[\w-]+\]|[\\^$+?.()|{}*[\]]/g, (found) => {
    if (found === '*') return '.*';
    if (found === '?') return '.';
    if (found.length === 1) return `\\${found}`;
    return hasReversedRange(found) ? `\\${found.replace('^', '\\^')}` : found.replace('[!', '[^');
  });
}

/** A range such as `[z-a]` would make the regular expression invalid. */
function hasReversedRange(set: string): boolean {
  return [...set.replace(/^\[[!^]?|\]$/g, '').matchAll(/(.)-(.)/g)].some(([, from = '', to = '']) => from > to);
}
