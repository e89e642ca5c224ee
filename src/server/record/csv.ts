import type { Context } from 'hono';
import type { JsonObject } from '../../contract/json.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { streamFile } from '../streams.ts';

/** Spreadsheets need the byte order mark for letters beyond ASCII. */
export const CSV_START = '\uFEFF';

export type CsvCell = string | number;

/** How to read each cell from a row, by the name of its column. */
export type CsvColumns<Row> = Readonly<Record<string, (row: Row) => CsvCell | undefined>>;

export type CsvTable = [head: string[], rows: AsyncIterable<CsvCell[]>];

export function toCsvTable<Row>(rows: AsyncIterable<Row>, columns: CsvColumns<Row>): CsvTable {
  return [Object.keys(columns), toCsvRows(rows, columns)];
}

async function* toCsvRows<Row>(rows: AsyncIterable<Row>, columns: CsvColumns<Row>): AsyncGenerator<CsvCell[], void> {
  for await (const row of rows) {
    const cells = Object.values(columns).map((read) => read(row) ?? '');
    yield cells.map((cell) => (typeof cell === 'string' ? escapeControls(cell) : cell));
  }
}

/** Responds with rows as CSV (RFC 4180). */
export function streamCsvFile(
  context: Context,
  head: readonly string[],
  rows: AsyncIterable<readonly CsvCell[]>,
): Response {
  context.header('Content-Disposition', 'attachment');
  return streamFile(context, 'text/csv; charset=utf-8', toCsvParts(head, rows));
}

/** Yields a CSV file line by line. */
export async function* toCsvParts(
  head: readonly string[],
  rows: AsyncIterable<readonly CsvCell[]>,
): AsyncGenerator<Buffer, void> {
  yield Buffer.from(CSV_START + toCsvLine(head));
  for await (const row of rows) yield Buffer.from(toCsvLine(row));
}

/** Returns a row in which spreadsheets read texts as texts. */
export function toCsvLine(cells: readonly CsvCell[]): string {
  const quote = (text: string): string => `"${preventSpreadsheetConversion(text).replaceAll('"', '""')}"`;
  return `${cells.map((cell) => (typeof cell === 'number' ? cell : quote(cell))).join(',')}\r\n`;
}

// Spreadsheets accept full-width signs too, and ignore white space before a formula.
const FORMULA = /^[\s\0]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20]/;
// Spreadsheets with German settings start a new cell after each semicolon, also within our quotes.
const FORMULA_AFTER_SEMICOLON = /;(?=[\s"]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20])/g;
// Spreadsheets drop leading zeros and digits after the fifteenth, and read `1/2`, `10:30` and `50%` as values.
const NUMBER = /^(?=\D*\d)[\d\s.,:/()%\p{Sc}-]+(?:e[+-]?\d+|[ap]m)?$/iu;
// They also read `TRUE` as a value, and `MARCH1` and `5 Jan` as dates.
const MONTH =
  'jan(?:uary?)?|feb(?:ruary?)?|mar(?:ch)?|märz?|apr(?:il)?|ma[iy]|jun[ei]?|jul[iy]?|aug(?:ust)?|sept?(?:ember)?|o[ck]t(?:ober)?|nov(?:ember)?|de[cz](?:ember)?';
const WORD = new RegExp(String.raw`^(?:true|false|wahr|falsch|(?=\D*\d)[\d\s.,/-]*(?:${MONTH})[\d\s.,/-]*)$`, 'i');

/** Escapes the semicolon before a formula, as in `DELETE FROM a; -- all`, where an apostrophe would change the value. */
export function toJsonCell(value: JsonObject): string {
  return JSON.stringify(value).replaceAll(FORMULA_AFTER_SEMICOLON, String.raw`\u003b`);
}

/** Adds an apostrophe to a text that a spreadsheet would calculate or change. */
function preventSpreadsheetConversion(cell: string): string {
  const text = cell.replaceAll(FORMULA_AFTER_SEMICOLON, ";'");
  return FORMULA.test(text) || NUMBER.test(text) || WORD.test(text) ? `'${text}` : text;
}
