import type { Json, JsonObject } from '../../contract/json.ts';
import { toLabel } from '../../values/label.ts';
import type { Html } from '../frame/icon.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { classifyWidth, ValueText } from './long-text.tsx';
import { findTableColumns, ValueTable } from './value-table.tsx';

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
  if (columns !== undefined)
    return <ValueTable rows={value as JsonObject[]} columns={columns} show={show} label={label} />;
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
