import { Readable } from 'node:stream';
import type { Context } from 'hono';

/** Spreadsheets need the byte order mark for letters beyond ASCII. */
export const CSV_START = '\uFEFF';

type Cell = string | number;

/** Responds with rows as CSV (RFC 4180). */
export function streamCsvFile(
  context: Context,
  head: readonly string[],
  rows: AsyncIterable<readonly Cell[]>,
): Response {
  context.header('Content-Type', 'text/csv; charset=utf-8');
  context.header('Content-Disposition', 'attachment');
  return context.body(Readable.toWeb(Readable.from(toCsv(head, rows))) as ReadableStream);
}

async function* toCsv(head: readonly string[], rows: AsyncIterable<readonly Cell[]>): AsyncGenerator<Buffer, void> {
  yield Buffer.from(CSV_START + toCsvLine(head));
  for await (const row of rows) yield Buffer.from(toCsvLine(row));
}

/** Returns a row in which spreadsheets read texts as texts. */
export function toCsvLine(cells: readonly Cell[]): string {
  const quote = (text: string): string => `"${preventSpreadsheetConversion(text).replaceAll('"', '""')}"`;
  return `${cells.map((cell) => (typeof cell === 'number' ? cell : quote(cell))).join(',')}\r\n`;
}

// Spreadsheets accept full-width signs too, and ignore white space before a formula.
const FORMULA = /^[\s\0]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20]/;
// Spreadsheets drop leading zeros, and digits after the fifteenth.
const NUMBER = /^[\d.,]+(e\d+)?$/i;

/** Adds an apostrophe to a text that a spreadsheet would calculate or change. */
function preventSpreadsheetConversion(cell: string): string {
  return FORMULA.test(cell) || NUMBER.test(cell) ? `'${cell}` : cell;
}
