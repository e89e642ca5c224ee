// Enough for several rules files of the largest size. Each entry also counts a few characters for itself.
const MAX_CHARACTERS = 1_000_000;
const ENTRY_CHARACTERS = 20;

/**
 * Returns a function that parses each text once, because a server meets the same lines in every call. Hooks load this
 * file, and `lru-cache` would delay each of their calls.
 */
export function cacheByText<Parsed>(parse: (text: string) => Parsed): (text: string) => Parsed {
  const cache = new Map<string, Parsed>();
  let size = 0;
  return (text) => {
    const known = cache.get(text);
    if (known !== undefined) return known;
    const parsed = parse(text);
    if (size >= MAX_CHARACTERS) {
      cache.clear();
      size = 0;
    }
    size += text.length + ENTRY_CHARACTERS;
    cache.set(text, parsed);
    return parsed;
  };
}
