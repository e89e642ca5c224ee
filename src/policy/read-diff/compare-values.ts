import { compareReadLines } from './compare-lines.ts';
import type { Difference, LazyText } from './difference.ts';
import { Pairing, UNPAIRED, type Pairable } from './pair-items.ts';
import { parseReadData } from './parse-data.ts';
import { MAX_QUOTED, nameReadItem, quoteFieldName, quoteNewItem, quoteReadValue, quoteTextChange } from './quote.ts';
import { isScalarValue, type ListValue, type ReadValue, type RecordValue } from './value.ts';

interface Place {
  /** Of the item that the value belongs to. */
  readonly heading: LazyText | undefined;
  /** Where that item is in the result. */
  readonly itemPath: LazyText;
  /** Where the value is in that item. */
  readonly field: string;
  /** The last part of `field`. */
  readonly name: string;
  /** Set inside a line that was parsed as data, so that this isn't repeated without end. */
  readonly isInLine: boolean;
}

const TOP: Place = { heading: undefined, itemPath: () => '', field: '', name: '', isInLine: false };

export function compareReadValues(before: ReadValue, now: ReadValue, found: Difference[]): void {
  const heading = now.kind === 'record' ? (): string => `The result is now ${quoteReadValue(now)}` : undefined;
  compare(before, now, { ...TOP, heading }, found);
}

export function compareReadTexts(before: string, now: string, found: Difference[]): void {
  if (before !== now) compareTexts(before, now, TOP, found);
}

function compare(before: ReadValue, now: ReadValue, place: Place, found: Difference[]): void {
  if (before.key === now.key) return;
  if (before.kind === 'record' && now.kind === 'record') return compareRecords(before, now, place, found);
  if (before.kind === 'list' && now.kind === 'list') return compareLists(before, now, place, found);
  if (before.kind === 'encoded' && now.kind === 'encoded') return compare(before.content, now.content, place, found);
  if (before.kind !== 'string' || now.kind !== 'string')
    return addChange(place, now.key, () => `${quoteReadValue(before)} → ${quoteReadValue(now)}`, found);
  const isLong = before.text.length + now.text.length > MAX_QUOTED / 2;
  if (isLong && now.text.includes('\n')) return compareTexts(before.text, now.text, place, found);
  addChange(place, now.key, () => quoteTextChange(before.text, now.text), found);
}

function addChange({ heading, field, name }: Place, newValue: string, describe: LazyText, found: Difference[]): void {
  const sort = name === '' ? 'changed items' : `changes of ${name}`;
  found.push({ heading, sort, newValue, describe: () => `${field || 'Changed'}: ${describe()}` });
}

function compareTexts(before: string, now: string, place: Place, found: Difference[]): void {
  // Some servers print a sentence, and then all rows on one line.
  const compareData = (oldLine: string, line: string): boolean => {
    if (place.isInLine || line.length <= MAX_QUOTED) return false;
    const old = parseReadData(oldLine);
    const current = parseReadData(line);
    if (old === undefined || current === undefined || old.rest !== current.rest) return false;
    const count = found.length;
    compare(old.value, current.value, { ...place, isInLine: true }, found);
    return found.length > count;
  };
  compareReadLines(before, now, { heading: place.heading, field: place.field, compareData }, found);
}

function compareRecords(before: RecordValue, now: RecordValue, place: Place, found: Difference[]): void {
  // Such as users by their IDs.
  const holdsItems = now.fields.size > 1 && [...now.fields.values()].every(({ kind }) => kind === 'record');
  for (const [name, old] of before.fields) {
    const value = now.fields.get(name);
    if (value?.key === old.key) continue;
    const inner = enterField(place, quoteFieldName(name));
    if (value === undefined) addChange(inner, '', () => `${quoteReadValue(old)} → ${nameAbsence(now)}`, found);
    else if (holdsItems && old.kind === 'record') compare(old, value, enterItem(inner, value, 'field'), found);
    else compare(old, value, inner, found);
  }
  for (const [name, value] of now.fields) {
    if (before.fields.has(name)) continue;
    const inner = enterField(place, quoteFieldName(name));
    addChange(inner, value.key, () => `${nameAbsence(before)} → ${quoteReadValue(value)}`, found);
  }
}

function compareLists(before: ListValue, now: ListValue, place: Place, found: Difference[]): void {
  const pairing = pairListItems(before.items, now.items);
  const { heading, field, name } = place;
  const within = name === '' ? '' : ` in ${name}`;
  const removedItems = `removed items${within}`;
  const addedItems = `added items${within}`;
  const label = (verb: string): string => (field === '' ? `Item ${verb}` : `${field}, item ${verb}`);

  before.items.forEach((old, from) => {
    const item = now.items[pairing.partners[from] ?? UNPAIRED];
    if (item !== undefined) return compareItem(old, item, place, found);
    const describe = (): string => `${label('removed')}: ${quoteReadValue(old)}`;
    found.push({ heading, sort: removedItems, describe });
  });
  now.items.forEach((item, to) => {
    if (!pairing.isAdded(to)) return;
    const describe = (): string => `${label('added')}: ${quoteNewItem(item)}`;
    found.push({ heading, sort: addedItems, describe });
  });

  const from = pairing.findMoved();
  if (from === undefined) return;
  const example = `position ${from + 1} moved to ${(pairing.partners[from] ?? UNPAIRED) + 1}`;
  const describe = (): string => `The order of the items${field && ` in ${field}`} changed. For example, ${example}.`;
  found.push({ heading, sort: `changes of order${within}`, describe });
}

function compareItem(before: ReadValue, now: ReadValue, list: Place, found: Difference[]): void {
  if (before.key === now.key) return;
  if (isScalarValue(now)) return compare(before, now, list, found);
  const place = enterItem(list, now, 'list');
  if (before.kind !== 'list' || now.kind !== 'list' || before.items.length !== now.items.length)
    return compare(before, now, place, found);
  // A list in a list is a row, whose values only have positions.
  before.items.forEach((old, index) => {
    const value = now.items[index] ?? old;
    if (value.key !== old.key) compare(old, value, enterField(place, `column ${index + 1}`), found);
  });
}

function pairListItems(before: readonly ReadValue[], now: readonly ReadValue[]): Pairing {
  const pairing = new Pairing(before.map(toPairable), now.map(toPairable));
  pairing.pairUnique();
  pairing.pairNeighbours('key');
  pairing.pairEqual();
  pairing.pairByMarks();
  pairing.pairNeighbours('lead');
  return pairing;
}

function toPairable(item: ReadValue): Pairable {
  const marks = listMarks(item);
  return { key: item.key, marks, lead: marks[0] ?? (isScalarValue(item) ? item.key : item.kind) };
}

function listMarks(item: ReadValue): string[] {
  if (item.kind === 'encoded') return listMarks(item.content);
  if (isScalarValue(item)) return item.text.length > MAX_QUOTED / 2 ? item.text.split('\n') : [];
  if (item.kind === 'list')
    return item.items.flatMap((cell, index) => (isScalarValue(cell) ? `${index}:${cell.key}` : []));
  const marks: string[] = [];
  for (const [name, value] of item.fields) if (isScalarValue(value)) marks.push(`${name}:${value.key}`);
  // Such as GraphQL's `{ node: … }`.
  return marks.length > 0 ? marks : [...item.fields.values()].flatMap(listMarks);
}

function enterField({ heading, itemPath, field, isInLine }: Place, name: string): Place {
  return { heading, itemPath, field: joinPath(field, name), name, isInLine };
}

function enterItem(outer: Place, item: ReadValue, holder: 'list' | 'field'): Place {
  const holderPath = (): string => joinPath(outer.itemPath(), outer.field);
  const heading = (): string => {
    const path = holderPath();
    const where = holder === 'list' ? ` in ${path}` : ` ${path}`;
    return `Changed item${path && where}, now ${quoteReadValue(item)}`;
  };
  const itemPath = holder === 'list' ? (): string => `${holderPath()}[${nameReadItem(item)}]` : holderPath;
  return { heading, itemPath, field: '', name: '', isInLine: outer.isInLine };
}

function joinPath(start: string, end: string): string {
  return start === '' || end === '' ? start + end : `${start}.${end}`;
}

function nameAbsence({ isCut }: RecordValue): string {
  return isCut ? '(cut off)' : '(missing)';
}
