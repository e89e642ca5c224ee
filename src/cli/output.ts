import { isatty } from 'node:tty';
import { InvalidArgumentError } from 'commander';
import pc from 'picocolors';
import { toEscapedJson, escapeControls, formatTwoColumns, nameSome } from '../values/plain-text.ts';
import { alignRows, fitRows, fitsOnLines } from './table-layout.ts';
import { measureText, readWidth } from './text-width.ts';
import { fitText } from './wrap-text.ts';

const colorless = (process.env['NO_COLOR'] ?? '') !== '';

/** Colours for standard output and standard error. */
export const colors = pc.createColors(!colorless && isatty(1));
export const errorColors = pc.createColors(!colorless && isatty(2));

/** Prints the result of a command, the only text on standard output: one JSON document, or text for people. */
export function printAnswer(json: boolean, value: unknown, human: () => string): void {
  process.stdout.write(`${json ? toEscapedJson(value) : human()}\n`);
}

/** Prints a long result part by part, and waits for a slow reader. */
export async function printParts(parts: AsyncIterable<string | Buffer> | readonly string[]): Promise<void> {
  for await (const part of parts)
    if (!process.stdout.write(part)) await new Promise((resolve) => process.stdout.once('drain', resolve));
}

export function printToStderr(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** Returns the value of `--limit`, the maximum number of rows. */
export function parseLimitOption(text: string): number {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Set --limit to a whole number from 1 to 9999.');
}

/** A text, or a text with a shorter form that a terminal gets if the rows do not fit on its lines. */
export type Cell = string | { readonly text: string; readonly short: string };

/**
 * Formats a table without lines, so that it fits the terminal. A pipe gets one line for each row. Escapes control
 * characters in cells. Returns `none` without rows.
 */
export function formatTable(
  head: readonly Cell[],
  rows: readonly (readonly Cell[])[],
  none: string,
  width = readWidth(),
): string {
  if (rows.length === 0) return fitText('', none, width);
  const toTexts = (form: 'text' | 'short'): [string[], string[][]] => {
    const toText = (cell: Cell): string => escapeControls(typeof cell === 'string' ? cell : cell[form]);
    return [head.map((title) => colors.dim(toText(title))), rows.map((row) => row.map(toText))];
  };
  const [titles, texts] = toTexts('text');
  if (width === Infinity) return alignRows(head.length === 0 ? texts : [titles, ...texts]).join('\n');
  if (fitsOnLines(titles, texts, width)) return fitRows(titles, texts, width).join('\n');
  return fitRows(...toTexts('short'), width).join('\n');
}

/**
 * Formats names and values as two columns that fit the terminal. Leaves out undefined values. The value of `command`
 * does not wrap, because a line break means something in it.
 */
export function formatFields(rows: Parameters<typeof formatTwoColumns>[0], width = readWidth()): string {
  if (width === Infinity) return formatTwoColumns(rows);
  const defined = rows.flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]));
  const nameWidth = Math.max(...defined.map(({ name }) => measureText(name)));
  const toLabel = (name: string): string => name + ' '.repeat(nameWidth - measureText(name) + 2);
  return defined.map(({ name, value }) => fitText(toLabel(name), value, width, name === 'command')).join('\n');
}

/** Joins paragraphs, each of which is a list of lines. Leaves out empty ones. */
export function joinParagraphs(...paragraphs: readonly (readonly string[])[]): string {
  return paragraphs
    .map((lines) => lines.join('\n'))
    .filter((text) => text !== '')
    .join('\n\n');
}

// Longer lists would hide the rest of the line.
const MOST_NAMES = 20;

/** Joins names for the output of a command, where more of them fit than in a message. */
export function abbreviateNameList(names: readonly string[]): string {
  return nameSome(names, MOST_NAMES);
}

export function printWarnings(warnings: readonly string[]): void {
  for (const warning of warnings) printToStderr(`Warning: ${escapeControls(warning)}`);
}
