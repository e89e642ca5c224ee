import { truncateWithEllipsis } from './truncate.ts';

// Long enough for an ID or a link.
const MIN_STRING = 120;
// An array keeps one item for this many characters of the longest string.
const CHARACTERS_PER_ITEM = 60;

/** Returns JSON of at most `maxLength`. Long texts and arrays are cut first, so that an ID behind them survives. */
export function abridgeJson(value: unknown, maxLength: number): string {
  let text = JSON.stringify(value);
  for (let limit = maxLength; text.length > maxLength && limit >= MIN_STRING; limit = Math.floor(limit * 0.7))
    text = JSON.stringify(value, (_name, part: unknown) => cutPart(part, limit));
  return truncateWithEllipsis(text, maxLength);
}

function cutPart(part: unknown, limit: number): unknown {
  if (typeof part === 'string') return truncateWithEllipsis(part, limit);
  const items = Math.floor(limit / CHARACTERS_PER_ITEM);
  return Array.isArray(part) && part.length > items ? [...part.slice(0, items), `… ${part.length - items} more`] : part;
}
