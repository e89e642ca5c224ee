// Prints the rows of a long report without holding them all in memory.
import { toEscapedJson } from '../../values/plain-text.ts';
import { formatTable, type Cell } from '../output.ts';
import { createTimeFormatter } from '../times.ts';

type Period = Record<'since' | 'until', string>;

interface TextTable<Row> {
  readonly head: readonly string[];
  readonly toCells: (row: Row, formatTime: (iso: string) => string) => Cell[];
  /** What to print if there are no rows. */
  readonly none: string;
}

// The widths of columns depend on all rows of a table, so a long report is printed as several.
const ROWS_PER_TABLE = 100;

/** Yields one JSON document, which has the rows under `name`. */
export async function* toJsonParts(
  { since, until }: Period,
  name: string,
  rows: AsyncIterable<object>,
): AsyncGenerator<string, void> {
  yield `{"since":"${since}","until":"${until}","${name}":[`;
  let separator = '';
  for await (const row of rows) {
    yield separator + toEscapedJson(row);
    separator = ',';
  }
  yield ']}\n';
}

export async function* toTextParts<Row>(
  { since, until }: Period,
  { head, toCells, none }: TextTable<Row>,
  rows: AsyncIterable<Row>,
): AsyncGenerator<string, void> {
  const formatTime = createTimeFormatter();
  yield `From ${formatTime(since)} to ${formatTime(until)}\n`;
  const table: Cell[][] = [];
  for await (const row of rows) {
    if (table.length === ROWS_PER_TABLE) yield `\n${formatTable(head, table.splice(0), '')}\n`;
    table.push(toCells(row, formatTime));
  }
  yield `\n${formatTable(head, table, none)}\n`;
}
