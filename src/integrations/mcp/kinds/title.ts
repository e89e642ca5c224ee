import type { McpKind } from '../../../contract/dispatch/mcp-server.ts';
import type { Json, JsonObject } from '../../../contract/json.ts';
import { nameToolInWords, toLabel } from '../../../values/label.ts';
import { ownValue } from '../../../values/own-value.ts';
import { redactSecretsIn } from '../../../values/secrets.ts';

const MAX_TITLE = 120;
// The longest value of a title with one field, and of a title with several.
const MAX_ONLY_VALUE = 80;
const MAX_VALUE = 40;
const MIN_VALUE = 24;
const MORE = ', …';

const IDENTIFYING = /(?:^|[_-])(?:id|key|line|method|name|number|path|repo|subject|title)$|[a-z](?:Id|Key|Name|Path)$/;
const PROSE = /^(?:body|content|description|text)$/;
// Their values say what they are.
const UNLABELLED = /^(?:method|subject|title)$/;

type Titled = Pick<McpKind, 'name' | 'tool' | 'key' | 'hasNamesake'>;

interface Field {
  readonly name: string;
  /** Empty, or ends with a space. */
  readonly label: string;
  readonly text: string;
  /** Lower ranks get their place in the title first. */
  readonly rank: number;
}

/**
 * Names a call by its tool and its arguments. A `key` says which ones matter. Otherwise IDs, names and numbers come
 * first, because neighbouring steps tend to differ in those.
 */
export function titleToolCall(kind: Titled, required: readonly string[], payload: JsonObject): string {
  const tool = nameToolInWords(kind.hasNamesake ? kind.name : kind.tool);
  const values = redactSecretsIn(payload);
  const keyed = kind.key?.filter((name) => Object.hasOwn(values, name)) ?? [];
  const fields = listFields(keyed.length > 0 ? keyed : [...new Set([...required, ...Object.keys(values)])], values);
  const [only] = fields;
  if (only === undefined) return tool;
  if (fields.length === 1) {
    const isWords = typeof values[only.name] === 'string' && /\p{L}/u.test(only.text);
    return `${tool}: ${isWords ? '' : only.label}${shortenMiddle(only.text, MAX_ONLY_VALUE)}`;
  }

  const room = MAX_TITLE - tool.length - MORE.length;
  const shown = selectFields(fields, room);
  const roomForValues = shown.reduce((left, field) => left - measureFrame(field), room);
  const maxLength = shareLength(shown, roomForValues);
  const parts = shown.map(({ label, text }) => label + shortenMiddle(text, maxLength));
  return `${tool}: ${parts.join(', ')}${shown.length < fields.length ? MORE : ''}`;
}

function listFields(names: readonly string[], values: JsonObject): Field[] {
  const { owner, repo } = values;
  const isRepository =
    names.includes('owner') && names.includes('repo') && typeof owner === 'string' && typeof repo === 'string';
  return names.flatMap((name): Field[] => {
    if (isRepository && name === 'owner') return [];
    if (isRepository && name === 'repo') return [{ name, label: '', text: flatten(`${owner}/${repo}`), rank: 0 }];
    const value = ownValue(values, name) ?? null;
    const text = flatten(value);
    const label = UNLABELLED.test(name) ? '' : `${toLabel(name).toLowerCase()} `;
    return text === '' ? [] : [{ name, label, text, rank: rankField(name, value) }];
  });
}

function rankField(name: string, value: Json): number {
  if (typeof value === 'number' || IDENTIFYING.test(name)) return 0;
  return PROSE.test(name) ? 2 : 1;
}

/** Keeps the fields' order. Beside a title, a body adds nothing. */
function selectFields(fields: readonly Field[], room: number): Field[] {
  const hasTitle = fields.some(({ name }) => name === 'title' || name === 'subject');
  const chosen = new Set<Field>();
  let left = room;
  for (const field of fields.toSorted((a, b) => a.rank - b.rank)) {
    const length = measureFrame(field) + Math.min(field.text.length, MIN_VALUE);
    if (chosen.size > 0 && (length > left || (hasTitle && PROSE.test(field.name)))) continue;
    chosen.add(field);
    left -= length;
  }
  return fields.filter((field) => chosen.has(field));
}

function measureFrame({ label }: Field): number {
  return label.length + ', '.length;
}

function flatten(value: Json): string {
  if (value === null) return '';
  if (typeof value !== 'object') return omitBoilerplate(String(value)).replaceAll(/\s+/g, ' ').trim();
  const members: [string, Json][] = Object.entries(value);
  const hasName = members.some(([name]) => IDENTIFYING.test(name));
  // As in { type: 'paragraph', paragraph: … }.
  const isTag = (member: Json): boolean => typeof member === 'string' && Object.hasOwn(value, member);
  const telling = members.filter(([name, each]) => !(name === 'type' && isTag(each)) && !(hasName && PROSE.test(name)));
  return telling
    .map(([, member]) => flatten(member))
    .filter(Boolean)
    .join(' ');
}

/** The rows of one table and the manifests of one cluster only differ in their middle, which would be cut. */
function omitBoilerplate(text: string): string {
  if (text.length <= MAX_VALUE) return text;
  if (!text.startsWith('apiVersion:'))
    return text.replace(/^(INSERT INTO \S{1,80}) ?\([\w\s,"`]+\)\s*VALUES\b/i, '$1 …');
  const names = text.match(/^(?:kind| {2}name| {2}namespace): .+/gm);
  return names === null ? text : `${names.join(' ')} …`;
}

/** Returns the longest that one value may be. Short values leave their share to long ones. */
function shareLength(fields: readonly Field[], room: number): number {
  const lengths = fields.map(({ text }) => text.length).toSorted((a, b) => a - b);
  let left = room;
  for (const [index, length] of lengths.entries()) {
    const share = Math.floor(left / (lengths.length - index));
    if (length > share) return Math.min(Math.max(share, MIN_VALUE), MAX_VALUE);
    left -= length;
  }
  return MAX_VALUE;
}

/** Paths and statements tend to differ at their end. A number that's cut short is another number, so none is. */
function shortenMiddle(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  const headLength = Math.floor(maxLength * 0.45);
  const head = text.slice(0, headLength + 1).replace(/(?:\d[\d.,]*|\p{Surrogate}|.)$/u, '');
  const tail = text.slice(headLength - maxLength).replace(/^(?:[\d.,]+|\p{Surrogate}|.)/u, '');
  return `${head}…${tail}`;
}
