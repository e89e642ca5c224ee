import stringWidth from 'string-width';

const TAB = ' '.repeat(8);
// The library knows neither recent emoji nor the marks and joiners of most scripts, which take no column.
const EMOJI_FORM = String.raw`(?:\p{Emoji_Presentation}|\p{Emoji}\uFE0F)\p{Emoji_Modifier}?`;
const EMOJI = new RegExp(
  String.raw`\p{Regional_Indicator}{2}|${EMOJI_FORM}(?:\u200D\p{Emoji}[\uFE0F\p{Emoji_Modifier}]?)*`,
  'gu',
);
const WITHOUT_WIDTH = /[\p{Mn}\p{Me}\p{Cf}]/gu;

/** Returns the number of columns that a line takes in a terminal. Colours take none, and a tab at most eight. */
export function measureText(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  return stringWidth(text.replaceAll('\t', TAB).replaceAll(EMOJI, '  ').replaceAll(WITHOUT_WIDTH, ''));
}

/** Returns the number of columns of a terminal. A pipe or a file has no limit: `Infinity`. */
export function readWidth(stream: NodeJS.WriteStream = process.stdout): number {
  return stream.columns || Infinity;
}
