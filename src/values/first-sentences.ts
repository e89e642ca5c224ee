import { truncateWithEllipsis } from './truncate.ts';

/** Keeps the sentences of a line that fit. A first sentence that is too long is cut after a word. */
export function keepFirstSentences(line: string, maxLength: number): string {
  if (line.length <= maxLength) return line;
  // A short word before a full stop may be an abbreviation, as in "Dr. Weber".
  const [sentences] = /^.*(?:\S{4}|\d)[.!?](?= \p{Lu})/u.exec(line.slice(0, maxLength + 2)) ?? [];
  const lastSpace = line.lastIndexOf(' ', maxLength - 1);
  return (
    sentences ?? (lastSpace > maxLength / 2 ? `${line.slice(0, lastSpace)}…` : truncateWithEllipsis(line, maxLength))
  );
}
