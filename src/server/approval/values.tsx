import type { Json, JsonObject } from '../../contract/json.ts';
import { toLabel } from '../../values/label.ts';
import { ownValue } from '../../values/own-value.ts';
import type { Html } from '../frame/icon.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { classifyWidth, ValueText } from './long-text.tsx';

// Deeper levels are shown as JSON.
const MAX_DEPTH = 6;

interface ValuesProps {
  readonly value: Json;
  /** Shows a text. Default: `escapeMisleadingCharacters`. */
  readonly show?: ((text: string) => Html) | undefined;
  readonly depth?: number;
  /** Turns a member's name into its label. */
  readonly label?: (name: string) => string;
}

/** Shows JSON as names and values. Lists of objects become tables. */
export function Values({ value, show = escapeMisleadingCharacters, depth = 0, label = String }: ValuesProps): Html {
  if (typeof value === 'string') {
    const width = classifyWidth(value);
    return width === undefined ? (
      show(value)
    ) : (
      <span class={width}>
        <ValueText text={value} show={show} />
      </span>
    );
  }
  if (value === null || typeof value !== 'object') return show(JSON.stringify(value));
  const entries = Object.entries(value);
  if (entries.length === 0) return <>{Array.isArray(value) ? 'an empty list' : 'nothing'}</>;
  if (depth >= MAX_DEPTH) return show(JSON.stringify(value));
  const columns = Array.isArray(value) ? findTableColumns(value) : undefined;
  if (columns !== undefined) return <Table rows={value as JsonObject[]} columns={columns} show={show} label={label} />;
  return (
    <Pairs
      pairs={entries.map(([name, member]) => [
        labelMember(value, name, label),
        <Values value={member} show={show} depth={depth + 1} label={label} />,
      ])}
    />
  );
}

export function labelMember(parent: Json, name: string, label: (name: string) => string = toLabel): string {
  return Array.isArray(parent) ? String(Number(name) + 1) : label(name);
}

export type Pair = readonly [name: string, value: Html];

export function Pairs({ pairs }: { pairs: readonly Pair[] }): Html {
  return (
    <dl class="pairs">
      {pairs.map(([name, value]) => (
        <>
          <dt>{escapeMisleadingCharacters(name)}</dt>
          <dd>{value}</dd>
        </>
      ))}
    </dl>
  );
}

const MAX_COLUMNS = 8;
const MAX_CELL = 200;
const FIRST_ROWS = 10;

/** Returns the columns of a list that is clearer as a table: objects with few fields and only short values. */
function findTableColumns(list: readonly Json[]): string[] | undefined {
  if (list.length < 2) return undefined;
  const columns = new Set<string>();
  for (const row of list) {
    if (row === null || typeof row !== 'object' || Array.isArray(row)) return undefined;
    if (Object.values(row).some((member) => !fitsCell(member))) return undefined;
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
}

function Table({ rows, columns, show, label }: TableProps): Html {
  const renderTableRows = (some: readonly JsonObject[]): Html => (
    <>
      {some.map((row) => (
        <tr>
          {columns.map((name) => {
            const value = ownValue(row, name);
            return (
              <td class={typeof value === 'number' ? 'number' : undefined}>
                {value === undefined ? '' : show(typeof value === 'string' ? value : JSON.stringify(value))}
              </td>
            );
          })}
        </tr>
      ))}
    </>
  );
  const isLong = rows.length > FIRST_ROWS;
  return (
    <div class={isLong ? 'fold' : undefined}>
      <div class="table" tabindex={0}>
        <table>
          <thead>
            <tr>
              {columns.map((name) => (
                <th scope="col" class={typeof rows[0]?.[name] === 'number' ? 'number' : undefined}>
                  {escapeMisleadingCharacters(label(name))}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>{renderTableRows(rows.slice(0, FIRST_ROWS))}</tbody>
          {isLong && <tbody class="fold-rest">{renderTableRows(rows.slice(FIRST_ROWS))}</tbody>}
        </table>
      </div>
      {isLong && (
        <details>
          <summary class="link">
            <span class="when-closed">Show all {rows.length}</span>
            <span class="when-open">Show the first {FIRST_ROWS}</span>
          </summary>
        </details>
      )}
    </div>
  );
}
