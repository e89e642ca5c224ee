import { measureText, readWidth } from './text-width.ts';

// Longer lines of prose are hard to read.
const PROSE_WIDTH = 80;
const INDENT = '  ';

// Stands for a space at which no line may break. Printed text never has this character, because it is escaped.
const GLUE = '\0';
const KEPT_TOGETHER = new RegExp(
  [
    // People paste a command, and its first half may do something else than the whole.
    String.raw`(?<![\w/.-])mandate [a-z-](?: "[^"]*"| '[^']*'|(?![,;] |(?<!\.)\. )[^"])*`,
    // A number with its name, its groups of digits, and a short unit: amount: 1 250 EUR
    String.raw`(?<=:) (?=["$€£-]?\d)|(?<=\d) (?=\d{3}\b|(?:s|ms|min|h|d|[kMG]i?B|[A-Z]{2,3})\b|[%€])`,
  ].join('|'),
  'g',
);
const WITHOUT_SPACES = String.raw`[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}]`;
// Before a word, between the members of compact JSON, and in scripts that have no spaces.
const BREAK = new RegExp(String.raw`(?<=\S *)(?= \S)|(?<=\S,)(?="\w+":)|(?<=[^\s -~])(?=${WITHOUT_SPACES})`, 'u');

/** Splits a line at the places where it may break. Numbers, ids, links and commands stay whole. */
function splitLine(line: string): string[] {
  return line
    .replaceAll(KEPT_TOGETHER, (found) => found.replaceAll(' ', GLUE))
    .split(BREAK)
    .map((piece) => piece.replaceAll(GLUE, ' '));
}

/** Returns the least width to which a line can be wrapped. */
export function measureWidestPiece(line: string): number {
  return splitLine(line).reduce((most, piece) => Math.max(most, measureText(piece.trim())), 0);
}

/** Wraps one line. A piece that is wider than `width` gets a line of its own, and is never cut. */
export function wrapLine(line: string, width: number, nextPrefix = ''): string[] {
  return measureText(line) <= width ? [line] : fillLines(splitLine(line), width, measureText, nextPrefix);
}

/** Leaves out the last words of a line that is too wide. */
export function shortenLine(line: string, width: number): string {
  if (measureText(line) <= width) return line;
  const [start = ''] = wrapLine(line, width - 2);
  // oxlint-disable-next-line no-control-regex -- the omitted part may end a colour
  const colors = line.slice(start.length).match(/\u001B\[\d+m/g) ?? [];
  return `${start} …${colors.join('')}`;
}

/**
 * Wraps a text beside its label, or below it if a digest or a command needs that room. With `isVerbatim`, its lines
 * do not break. A link that is wider than the terminal stays on one line, so that it can be copied.
 */
export function fitText(label: string, text: string, width = readWidth(), isVerbatim = false): string {
  const lines = text.split('\n');
  const place = (first: string, indent: string): string[] =>
    lines
      .flatMap((line) => (isVerbatim ? line : wrapLine(line, width - indent.length, findNextPrefix(line, lines))))
      .map((line, index) => (index === 0 ? first : indent) + line);
  const countOverflow = (placed: readonly string[]): number =>
    placed.filter((line) => measureText(line) > width).length;
  const beside = place(label, ' '.repeat(measureText(label)));
  if (countOverflow(beside) === 0) return beside.join('\n');
  const heading = label.trimEnd();
  const indent = `${/^ */.exec(heading)?.[0] ?? ''}${INDENT}`;
  const below = [...(heading === '' ? [] : [heading]), ...place(indent, indent)];
  return (countOverflow(below) < countOverflow(beside) ? below : beside).join('\n');
}

/** Returns what continues a wrapped line, so that its rest cannot pass for another value or another quoted line. */
function findNextPrefix(line: string, lines: readonly string[]): string {
  const [, indent = '', quote] = /^( *)((?:- )*\| )?/.exec(line) ?? [];
  if (quote !== undefined) return `${indent}${' '.repeat(quote.length - 2)}┆ `;
  return lines.length > 1 || /^\S+: "/.test(line) ? indent + INDENT : indent;
}

/** Wraps prose to 80 columns, also for a pipe. The lines after the first are indented as far as its label. */
export function wrapText(label: string, text: string): string {
  const width = readWidth();
  return width === Infinity ? wrapWords(label, text.split(' ')) : fitText(label, text, Math.min(width, PROSE_WIDTH));
}

/** Like `wrapText` for names that are joined with commas. Keeps each name in one line. */
export function wrapList(label: string, names: readonly string[]): string {
  return wrapWords(
    label,
    names.map((name, index) => (index < names.length - 1 ? `${name},` : name)),
  );
}

function wrapWords(label: string, words: readonly string[]): string {
  const pieces = words.map((word, index) => (index === 0 ? word : ` ${word}`));
  const lines = fillLines(pieces, PROSE_WIDTH - label.length, ({ length }) => length, '');
  return label + lines.join(`\n${' '.repeat(label.length)}`);
}

/** Each piece starts with the space before it, if it has one. */
function fillLines(
  pieces: readonly string[],
  width: number,
  measure: (text: string) => number,
  nextPrefix: string,
): string[] {
  const lines: string[] = [];
  for (const piece of pieces) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(piece);
    else if (measure(last + piece) > width) lines.push(nextPrefix + piece.replace(/^ /, ''));
    else lines[lines.length - 1] = last + piece;
  }
  return lines;
}
