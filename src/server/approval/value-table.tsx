import type { PropsWithChildren } from 'hono/jsx';
import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

const MAX_COLUMNS = 8;
const MAX_CELL = 200;
export const FIRST_ROWS = 10;

// These widths count digits, and follow `.table` in controls.css.
const TABLE_WIDTH = 60;
const WRAPPED_WIDTH = 14;
const GAP_WIDTH = 2;
// The longest number in JSON.
const MAX_UNBROKEN = 25;

/** Returns the columns of a list that is clearer as a table: objects with few fields and only short values. */
export function findTableColumns(list: readonly Json[]): string[] | undefined {
  if (list.length < 2) return undefined;
  const columns = new Set<string>();
  for (const row of list) {
    if (!isRecord(row) || Object.values(row).some((member) => !fitsCell(member))) return undefined;
    for (const name of Object.keys(row)) columns.add(name);
    if (columns.size > MAX_COLUMNS) return undefined;
  }
  return columns.size === 0 ? undefined : [...columns];
}

function fitsCell(value: Json): boolean {
  return typeof value === 'string' ? value.length <= MAX_CELL : value === null || typeof value !== 'object';
}

interface TableProps {
  readonly rows: readonly JsonObject[];
  readonly columns: readonly string[];
  readonly label: (name: string) => string;
  readonly show: (text: string) => Html;
  /** For a table that is inside a fold. The browser's search doesn't find rows that are hidden here. */
  readonly isUnfolded?: boolean;
}

/** Stacks the records where their columns don't fit. A table that scrolled sideways would show 24900 as 249. */
export function ValueTable({ rows, columns, show, label, isUnfolded = false }: TableProps): Html {
  const widths = columns.map((name) =>
    rows.reduce((width, row) => Math.max(width, measureCell(ownValue(row, name))), measureCell(label(name))),
  );
  const mayFit = widths.reduce((sum, width) => sum + width + GAP_WIDTH, 0) <= TABLE_WIDTH;
  const showCell = (name: string, value: Json | undefined): Html =>
    value === undefined ? (
      <td />
    ) : (
      <td class={typeof value === 'number' ? 'number' : undefined}>
        <span class="cell-label">{escapeMisleadingCharacters(label(name))}</span>
        <span class={classifyCell(value)}>{show(toCellText(value))}</span>
      </td>
    );
  return (
    <FoldedRows count={isUnfolded ? 0 : rows.length}>
      <div class={mayFit ? 'table may-fit' : 'table'}>
        <table>
          <thead>
            <tr>
              {columns.map((name) => (
                <th scope="col" class={typeof rows[0]?.[name] === 'number' ? 'number' : undefined}>
                  <span class={classifyCell(label(name))}>{escapeMisleadingCharacters(label(name))}</span>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, index) => (
              <tr class={isUnfolded || index < FIRST_ROWS ? undefined : 'fold-rest'}>
                {columns.map((name) => showCell(name, ownValue(row, name)))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </FoldedRows>
  );
}

export function toCellText(value: Json): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Returns the class of a text whose words may be broken, because they're long or of unknown width. */
function classifyCell(value: Json): 'wrapped' | undefined {
  const words = toCellText(value).split(' ');
  return words.some((word) => word.length > MAX_UNBROKEN || /[^!-~€£¥]/.test(word)) ? 'wrapped' : undefined;
}

function measureCell(value: Json = ''): number {
  if (classifyCell(value) === 'wrapped') return WRAPPED_WIDTH;
  return toCellText(value)
    .split(' ')
    .reduce((width, word) => Math.max(width, measureWord(word)), 0);
}

function measureWord(word: string): number {
  const count = (letters: RegExp): number => word.match(letters)?.length ?? 0;
  return word.length + 0.2 * count(/[A-Z]/g) + 0.5 * count(/[mw@%]/gi) - 0.4 * count(/[fijlrt.,:]/g);
}

/** Hides the rows with the class `fold-rest` behind a link. */
export function FoldedRows({ count, children }: PropsWithChildren<{ count: number }>): Html {
  if (count <= FIRST_ROWS) return <>{children}</>;
  return (
    <div class="fold">
      {children}
      <details>
        <summary class="link">
          <span class="when-closed">Show all {count}</span>
          <span class="when-open">Show the first {FIRST_ROWS}</span>
        </summary>
      </details>
    </div>
  );
}
