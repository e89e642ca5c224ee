import { escapeControls } from '../../values/plain-text.ts';
import { truncateBeforeNumber } from '../../values/truncate.ts';
import { isScalarValue, type ReadValue } from './value.ts';

// Values are untrusted. Each stays on one line, and in quotes unless it's a single word, so it can't imitate the diff.

export const MAX_QUOTED = 600;
const MAX_SHORT_VALUE = 100;
const MAX_NEW_TEXTS = 2;
const MAX_NAME = 60;
const CONTEXT = 60;
const WORD = /^[\w.+-]+$/;
const ASCII = /^[ -~]*$/;

export function quoteReadText(text: string, maxLength = MAX_QUOTED): string {
  const shown = text.length > maxLength ? truncateBeforeNumber(text, maxLength) : text;
  const json = JSON.stringify(shown);
  const quoted = ASCII.test(json) ? json : escapeControls(json);
  return shown === text ? quoted : `${quoted} (${text.length - shown.length} more characters NOT SHOWN)`;
}

export function quoteFieldName(name: string): string {
  return name.length <= MAX_NAME && /^[\w-]+$/.test(name) ? name : quoteReadText(name, MAX_NAME);
}

/** Leaves out the equal start and end of long texts, because their difference could lie behind the cut. */
export function quoteTextChange(before: string, now: string): string {
  const shorter = Math.min(before.length, now.length);
  if (Math.max(before.length, now.length) <= MAX_QUOTED / 2) return `${quoteReadText(before)} → ${quoteReadText(now)}`;
  let start = 0;
  while (start < shorter && before[start] === now[start]) start += 1;
  let end = 0;
  while (end < shorter - start && before.at(-1 - end) === now.at(-1 - end)) end += 1;
  const skippedStart = Math.max(0, start - CONTEXT);
  const skippedEnd = Math.max(0, end - CONTEXT);
  const quotePart = (text: string): string => {
    const part = quoteReadText(text.slice(skippedStart, text.length - skippedEnd));
    return `${skippedStart > 0 ? '…' : ''}${part}${skippedEnd > 0 ? '…' : ''}`;
  };
  return `${quotePart(before)} → ${quotePart(now)}`;
}

/** Nobody has read a new item yet, and its text is often all that matters, as with a comment. */
export function quoteNewItem(item: ReadValue): string {
  return quoteReadValue(item, MAX_NEW_TEXTS);
}

/** Shows a small value whole. Of a large record, it shows the short fields, scalar ones first, and `longTexts` more. */
export function quoteReadValue(value: ReadValue, longTexts = 0): string {
  if (value.kind === 'encoded') return `JSON text ${quoteReadValue(value.content, longTexts)}`;
  if (isScalarValue(value) || value.key.length <= MAX_QUOTED) return quoteWhole(value);
  if (value.kind === 'list') return quoteStart(value.items);

  const shown: string[] = [];
  const omitted: string[] = [];
  let room = MAX_QUOTED;
  let textsLeft = longTexts;
  const scalarsFirst = [...value.fields].sort(([, a], [, b]) => Number(isScalarValue(b)) - Number(isScalarValue(a)));
  for (const [name, field] of scalarsFirst) {
    const length = name.length + field.key.length + ': , '.length;
    if (field.key.length <= MAX_SHORT_VALUE && length <= room) {
      shown.push(quoteField(name, field));
      room -= length;
    } else if (textsLeft > 0 && field.kind === 'string' && /\s/.test(field.text)) {
      shown.push(quoteField(name, field));
      textsLeft -= 1;
    } else omitted.push(name);
  }
  const names = omitted.slice(0, 5).map(quoteFieldName).join(', ');
  const more = omitted.length > 5 ? ` and ${omitted.length - 5} more` : '';
  return `{${shown.join(', ')}}${omitted.length > 0 ? ` (fields NOT SHOWN: ${names}${more})` : ''}`;
}

/** Names an item by its first short fields. */
export function nameReadItem(item: ReadValue): string {
  if (item.kind !== 'record') return '';
  const short = [...item.fields].filter(([, field]) => isScalarValue(field) && field.key.length <= MAX_NAME);
  return short
    .slice(0, 2)
    .map(([name, field]) => quoteField(name, field))
    .join(', ');
}

function quoteStart(items: readonly ReadValue[]): string {
  const shown: string[] = [];
  let room = MAX_QUOTED;
  for (const item of items) {
    if (room <= 0) break;
    shown.push(quoteReadValue(item));
    room -= item.key.length + ', '.length;
  }
  const more = items.length - shown.length;
  return `[${shown.join(', ')}]${more > 0 ? ` (${more} more items NOT SHOWN)` : ''}`;
}

function quoteWhole(value: ReadValue): string {
  switch (value.kind) {
    case 'string':
      return quoteReadText(value.text);
    case 'literal':
      return value.text.length <= MAX_QUOTED && WORD.test(value.text) ? value.text : quoteReadText(value.text);
    case 'encoded':
      return `JSON text ${quoteWhole(value.content)}`;
    case 'list':
      return `[${value.items.map(quoteWhole).join(', ')}]`;
    case 'record':
      return `{${Array.from(value.fields, ([name, field]) => quoteField(name, field)).join(', ')}}`;
  }
}

function quoteField(name: string, value: ReadValue): string {
  return `${quoteFieldName(name)}: ${quoteWhole(value)}`;
}
