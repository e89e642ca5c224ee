const MAX_LENGTH = 500;
// Each further star multiplies the time that a regular expression can take.
const MAX_STARS = 5;

export const GLOB_LIMITS = `${MAX_STARS} stars and ${MAX_LENGTH} characters`;

export function exceedsGlobLimits(glob: string): boolean {
  const plain = glob.replaceAll(/\*+/g, '*');
  return plain.length > MAX_LENGTH || plain.split('*').length > MAX_STARS + 1;
}

export type Glob = Pick<RegExp, 'test'>;

/** Compiles a shell pattern. With `isInAnyFolder`, it also matches the part of a text after a slash. */
export function compileGlob(glob: string, { isCaseSensitive = false, isInAnyFolder = false } = {}): Glob {
  // Compiling a regular expression for each line of a large rules file takes seconds, so few patterns get one.
  if (/[?[]|[^ -~]/.test(glob) || exceedsGlobLimits(glob))
    return new RegExp(`^${isInAnyFolder ? '(?:.*/)?' : ''}${toGlobRegExpSource(glob)}$`, isCaseSensitive ? 's' : 'is');
  const fold = (text: string): string => (isCaseSensitive ? text : text.toLowerCase());
  const pieces = fold(isInAnyFolder ? `*/${glob}` : glob).split('*');
  return { test: (text) => matchesPieces(pieces, fold(isInAnyFolder ? `/${text}` : text)) };
}

/** Returns whether a text matches a pattern that was split at its stars. The time grows only with the text's length. */
export function matchesPieces(pieces: readonly string[], text: string): boolean {
  const [first, last] = [pieces[0] ?? '', pieces.at(-1) ?? ''];
  if (pieces.length === 1) return text === first;
  if (!text.startsWith(first) || !text.endsWith(last)) return false;
  let end = first.length;
  for (const piece of pieces.slice(1, -1)) {
    const start = text.indexOf(piece, end);
    if (start < 0) return false;
    end = start + piece.length;
  }
  return text.length - last.length >= end;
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
