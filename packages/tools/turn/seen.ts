const WORD = /[\p{L}\p{N}](?:[\p{L}\p{N}._-]*[\p{L}\p{N}])?/gu;
const EMAIL = /(?<![\p{L}\p{N}._%+-])[\p{L}\p{N}._%+-]+@[\p{L}\p{N}-]+(?:\.[\p{L}\p{N}-]+)+/gu;
// As many identifiers as Mandate checks in a target and a payload.
const MAX_WORDS = 1_000;

/** Returns the action's words that could be IDs and occur in `sources`, so that the sources needn't be sent. */
export function listSeenWords(action: unknown, sources: unknown): string[] {
  const [proposed, read] = [toText(action), toText(sources)];
  const words = new Set([...(proposed.match(EMAIL) ?? []), ...(proposed.match(WORD) ?? [])]);
  const possibleIds = [...words].filter((word) => word.length > 2 && /[\d.]/.test(word));
  return possibleIds.slice(0, MAX_WORDS).filter((word) => containsWord(read, word));
}

/** Includes keys, because a tool may return its results by ID. */
function toText(value: unknown): string {
  if (typeof value === 'string' || typeof value === 'number') return String(value).toLowerCase();
  if (typeof value !== 'object' || value === null) return '';
  return (Array.isArray(value) ? value : Object.entries(value)).map(toText).join('\n');
}

function containsWord(text: string, word: string): boolean {
  // A commit hash may be abbreviated.
  const isHash = /^(?=.*[a-f])[\da-f]{7,}$/.test(word);
  const isBoundary = (index: number): boolean => !/[\p{L}\p{N}]/u.test(text.charAt(index));
  for (let at = text.indexOf(word); at !== -1; at = text.indexOf(word, at + 1))
    if (isBoundary(at - 1) && (isHash || isBoundary(at + word.length))) return true;
  return false;
}
