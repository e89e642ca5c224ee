import { quoteInvalidValue } from './plain-text.ts';
import { parseTypedNumber, type Typed } from './typed-number.ts';

export type SimpleList = string[] | number[];

const ADDRESS = /^[^\s@<>"]+@[^\s@<>"]+$/;
const NUMBER = /^[+-]?\d[\d.,]*$/;

/** Returns whether a list can be written with one item per line, and read back unchanged. */
export function isSimpleList(value: unknown): value is SimpleList {
  const isLine = (item: unknown): boolean =>
    typeof item === 'string' && item !== '' && item === item.trim() && !/\p{Cc}/u.test(item);
  return Array.isArray(value) && (value.every(isLine) || value.every((item) => typeof item === 'number'));
}

/** Reads one item per line, as the type of the items in `before`. Unchanged lines keep their exact value. */
export function parseTypedList(text: string, before: SimpleList): Typed<(string | number)[]> {
  const known = new Map(before.map((item) => [String(item), item]));
  const items: (string | number)[] = [];
  for (const line of text.split('\n').map((each) => each.trim())) {
    if (line === '') continue;
    const unchanged = known.get(line);
    const parsed = unchanged === undefined ? parseListLine(line, before[0]) : { value: [unchanged] };
    if ('problem' in parsed) return parsed;
    items.push(...parsed.value);
  }
  return { value: items };
}

export function parseTypedBoolean(text: string): Typed<boolean> {
  if (/^(?:true|yes|ja|wahr)$/i.test(text.trim())) return { value: true };
  if (/^(?:false|no|nein|falsch)$/i.test(text.trim())) return { value: false };
  return { problem: `${quoteInvalidValue(text)} is neither true nor false. Type one of the two.` };
}

/** Mandate doesn't know a tool's schema, but a `cc` or `bcc` that the agent left out has the same type as its `to`. */
export function findRecipientList(name: string, siblings: unknown): SimpleList | undefined {
  const { to } = Object(siblings) as { readonly to?: unknown };
  return /^b?cc$/.test(name) && isSimpleList(to) ? to : undefined;
}

function parseListLine(line: string, example: string | number | undefined): Typed<SimpleList> {
  const quoted = quoteInvalidValue(line);
  if (typeof example === 'number') {
    if (/[,; ]/.test(line)) return { problem: `${quoted} could be several numbers. Type one per line, like 1234.56.` };
    const parsed = parseTypedNumber(line, example);
    return 'problem' in parsed ? parsed : { value: [parsed.value] };
  }
  if (example === undefined && NUMBER.test(line))
    return { problem: `${quoted} could be a number or text. Type the list as JSON, like [1, 2] or ["1", "2"].` };

  // This is how people type recipients in an email client.
  const parts = line.split(/[\s,;]+/).filter((part) => part !== '');
  const addresses = parts.filter((part) => part.includes('@'));
  if (parts.length > 0 && parts.every((part) => ADDRESS.test(part))) return { value: parts };
  if (addresses.length > 1 && (example ?? '@').includes('@'))
    return { problem: `${quoted} contains several addresses. Type one per line.` };
  return { value: [line] };
}
