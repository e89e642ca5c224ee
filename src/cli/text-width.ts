import { stripVTControlCharacters } from 'node:util';
import { loadStringWidth } from './load-string-width.cjs';

const TAB = ' '.repeat(8);
// These take one column each: Latin letters, punctuation, currency signs, and the symbols that commands print.
const NARROW = ' -~\u00A0-\u00AC\u00AE-\u02FF\u2010-\u2027\u20A0-\u20BF←↑→↓↵−┆✓✗';
// Includes the character before, which may be the base of an accent or an emoji. On Node 20, the library's time grows
// with the square of a text's length.
const OTHER_TEXT = new RegExp(`.?[^${NARROW}]{1,1000}`, 'gsu');

/** Returns the number of columns that a line takes in a terminal. Colours take none, and a tab at most eight. */
export function measureText(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  const plain = stripVTControlCharacters(text).replaceAll('\t', TAB);
  let width = plain.length;
  for (const part of plain.match(OTHER_TEXT) ?? []) width += loadStringWidth()(part) - part.length;
  return width;
}

/** Returns the number of columns of a terminal. A pipe or a file has no limit: `Infinity`. */
export function readWidth(stream: NodeJS.WriteStream = process.stdout): number {
  return stream.columns || Infinity;
}
