import { measureText } from './text-width.ts';
import { fitText, measureWidestPiece, wrapLine } from './wrap-text.ts';

type Row = readonly string[];

interface Column {
  readonly index: number;
  readonly head: string;
  /** The width at which nothing wraps. */
  readonly whole: number;
  /** The width below which the column is hard to read. */
  readonly least: number;
  /** The number of cells that have a text. */
  readonly filled: number;
}

const GAP = '  ';
// Shorter cells, such as times, states and names, do not wrap.
const MIN_TEXT_WIDTH = 20;
// A cell that needs more lines reads better below its row.
const MAX_LINES = 4;
// One long cell must not push its whole column out of the table.
const SHARE_TO_FIT = 0.75;

/** Aligns cells for a pipe: one line for each row. */
export function alignRows(rows: readonly Row[]): string[] {
  const widths = (rows[0] ?? []).map((_, index) => findMost(rows, (row) => measureText(row[index] ?? '')));
  return rows.map((row) => joinCells(row, widths));
}

/** Returns whether each row fits on one line. */
export function fitsOnLines(head: Row, rows: readonly Row[], width: number): boolean {
  return sumWidths(listColumns(head, rows).map(({ whole }) => whole)) <= width;
}

/**
 * Lays out a table for a terminal, and cuts nothing. Texts wrap in their columns. A cell for which there is no room
 * stands below its row, after the name of its column. Empty columns are left out.
 */
export function fitRows(head: Row, rows: readonly Row[], width: number): string[] {
  const columns = listColumns(head, rows);
  const chosen = chooseColumns(columns, width);
  const widths = shareWidth(chosen, width);
  const placed = rows.map((row) => {
    const cells = chosen.map(({ index }, at) => wrapCell(row[index] ?? '', widths[at] ?? 0, at === 0));
    const below = columns.filter((column) => row[column.index] && cells[chosen.indexOf(column)] === undefined);
    return { row, cells, below };
  });
  const labelWidth = findMost(placed, ({ below }) => findMost(below, (column) => measureText(column.head)));
  const toLabel = (name: string): string => GAP + (labelWidth === 0 ? '' : pad(name, labelWidth) + GAP);
  // Otherwise the first column shows where a row starts.
  const needsSpacing = placed.some(({ cells: [first] }) => first?.length !== 1);
  const titles = chosen.map((column) => column.head);
  const body = placed.flatMap(({ row, cells, below }, number) => [
    ...(needsSpacing && number > 0 ? [''] : []),
    ...zipLines(cells).map((line) => joinCells(line, widths)),
    ...below.map((column) => fitText(toLabel(column.head), row[column.index] ?? '', width)),
  ]);
  return head.length === 0 ? body : [joinCells(titles, widths), ...body];
}

function listColumns(head: Row, rows: readonly Row[]): Column[] {
  return (rows[0] ?? []).flatMap((_, index) => {
    const title = head[index] ?? '';
    const cells = rows.map((row) => row[index] ?? '').filter((cell) => cell !== '');
    const whole = findMost([title, ...cells], measureText);
    const needs = cells.map(measureNeed).sort((a, b) => a - b);
    // The first column names the row, so all its cells stay.
    const need = needs[Math.ceil(needs.length * (index === 0 ? 1 : SHARE_TO_FIT)) - 1];
    if (need === undefined) return [];
    const least = Math.max(need, measureText(title), Math.min(whole, MIN_TEXT_WIDTH));
    return [{ index, head: title, whole, least, filled: cells.length }];
  });
}

function measureNeed(cell: string): number {
  // Wrapped lines are not full, hence one line fewer.
  return Math.max(measureWidestPiece(cell), Math.ceil(measureText(cell) / (MAX_LINES - 1)));
}

/** Keeps the first column, and then those that show the most cells in the least room. */
function chooseColumns(columns: readonly Column[], width: number): Column[] {
  const chosen = columns.slice(0, 1);
  for (const column of columns.slice(1).sort((a, b) => a.least / a.filled - b.least / b.filled))
    if (sumWidths([...chosen, column].map(({ least }) => least)) <= width) chosen.push(column);
  return chosen.sort((a, b) => a.index - b.index);
}

/** Gives the spare room to the columns that wrap, the narrowest first. */
function shareWidth(columns: readonly Column[], width: number): number[] {
  const shares = columns.map(({ least, whole }) => ({ given: Math.min(least, width), whole }));
  for (let spare = width - sumWidths(shares.map(({ given }) => given)); spare > 0; spare -= 1) {
    const [narrowest] = shares.filter(({ given, whole }) => given < whole).sort((a, b) => a.given - b.given);
    if (narrowest === undefined) break;
    narrowest.given += 1;
  }
  return shares.map(({ given }) => given);
}

/** Returns undefined for a cell that belongs below its row. */
function wrapCell(cell: string, width: number, isFirst: boolean): string[] | undefined {
  const lines = wrapLine(cell, width);
  return isFirst || (lines.length <= MAX_LINES && findMost(lines, measureText) <= width) ? lines : undefined;
}

function zipLines(cells: readonly (readonly string[] | undefined)[]): Row[] {
  const length = findMost(cells, (lines) => lines?.length ?? 0);
  return Array.from({ length }, (_, number) => cells.map((lines) => lines?.[number] ?? ''));
}

function joinCells(cells: Row, widths: readonly number[]): string {
  return cells
    .map((cell, index) => pad(cell, widths[index] ?? 0))
    .join(GAP)
    .trimEnd();
}

function pad(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - measureText(text)));
}

function sumWidths(widths: readonly number[]): number {
  return widths.reduce((sum, width) => sum + width + GAP.length, -GAP.length);
}

function findMost<T>(items: readonly T[], measure: (item: T) => number): number {
  return items.reduce((most, item) => Math.max(most, measure(item)), 0);
}
