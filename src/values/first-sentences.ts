import { truncateWithEllipsis } from './truncate.ts';

/** Keeps the sentences of a line that fit. Only a first sentence that is too long is cut. */
export function keepFirstSentences(line: string, maxLength: number): string {
  if (line.length <= maxLength) return line;
  // A short word before a full stop may be an abbreviation, as in "Dr. Weber".
  const [sentences] = /^.*(?:\S{4}|\d)[.!?](?= \p{Lu})/u.exec(line.slice(0, maxLength + 2)) ?? [];
  return sentences ?? truncateWithEllipsis(line, maxLength);
}
