import type { McpKind } from '../../../contract/dispatch/mcp-server.ts';
import type { Json, JsonObject } from '../../../contract/json.ts';
import { nameToolInWords } from '../../../judge/display/call-name.ts';
import { toLabel } from '../../../values/label.ts';
import { ownValue } from '../../../values/own-value.ts';
import { redactSecretsIn } from '../../../values/secrets.ts';

const MAX_FIELDS = 5;
// The values of a title share this many characters.
const MAX_VALUES = 64;
const MIN_VALUE = 24;

type Titled = Pick<McpKind, 'name' | 'tool' | 'key' | 'hasNamesake'>;

/**
 * Names a call by its tool and its arguments. Neighbouring steps may differ in any of them, so each gets a share of the
 * line. A `key` says which ones matter, and otherwise the `required` ones come first.
 */
export function titleToolCall(kind: Titled, required: readonly string[], payload: JsonObject): string {
  const label = nameToolInWords(kind.hasNamesake ? kind.name : kind.tool);
  const values = redactSecretsIn(payload);
  const keyed = kind.key?.filter((name) => Object.hasOwn(values, name)) ?? [];
  const names = keyed.length > 0 ? keyed : [...new Set([...required, ...Object.keys(values)])];
  const fields = names
    .map((name) => ({ name, text: flatten(ownValue(values, name) ?? null) }))
    .filter(({ text }) => text !== '');
  if (fields.length === 0) return label;

  const shown = fields.slice(0, MAX_FIELDS);
  const maxLength = shareLength(shown.map(({ text }) => text.length));
  const parts = shown.map(({ name, text }) => {
    const value = shortenMiddle(text, maxLength);
    return fields.length === 1 && /\p{L}/u.test(value) && typeof values[name] === 'string'
      ? value
      : `${toLabel(name).toLowerCase()} ${value}`;
  });
  return `${label}: ${[...parts, ...(fields.length > shown.length ? ['…'] : [])].join(', ')}`;
}

function flatten(value: Json): string {
  if (value === null) return '';
  if (typeof value !== 'object') return String(value).replaceAll(/\s+/g, ' ').trim();
  return Object.values(value).map(flatten).filter(Boolean).join(' ');
}

/** Returns the longest that one value may be. Short values leave their share to long ones. */
function shareLength(lengths: readonly number[]): number {
  let left = MAX_VALUES;
  for (const [index, length] of lengths.toSorted((a, b) => a - b).entries()) {
    const share = Math.floor(left / (lengths.length - index));
    if (length > share) return Math.max(share, MIN_VALUE);
    left -= length;
  }
  return MAX_VALUES;
}

/** Paths and statements tend to differ at their end. A number that's cut short is another number, so none is. */
function shortenMiddle(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  const headLength = Math.floor(maxLength * 0.45);
  const head = text.slice(0, headLength + 1).replace(/(?:\d[\d.,]*|\p{Surrogate}|.)$/u, '');
  const tail = text.slice(headLength - maxLength).replace(/^(?:[\d.,]+|\p{Surrogate}|.)/u, '');
  return `${head}…${tail}`;
}
