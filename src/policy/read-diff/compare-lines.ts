import type { Difference, LazyText } from './difference.ts';
import { Pairing, UNPAIRED, type Pairable } from './pair-items.ts';
import { MAX_QUOTED, quoteFieldName, quoteReadText, quoteTextChange } from './quote.ts';

const MAX_BLOCK_LINES = 15;
const WORDS = /[^\s,;|:=]+[:=]?/g;
const NAME = /^\D.*[:=]$/;
const EMPTY: readonly string[] = [];

/** Where a text is in a result. */
export interface TextPlace {
  readonly heading: LazyText | undefined;
  /** Empty if the text is the whole result. */
  readonly field: string;
  /** Compares two lines as data, and returns false if they aren't. */
  readonly compareData: (before: string, now: string) => boolean;
}

class Line implements Pairable {
  readonly text: string;
  readonly key: string;
  /** The index of the line under which it's indented. */
  readonly parent: number | undefined;
  /** Stands for all the lines under which it's indented. */
  private readonly scope: string;
  private knownWords: readonly string[] | undefined;

  constructor(text: string, parent: number | undefined, scope: string) {
    this.text = text;
    this.parent = parent;
    this.scope = scope;
    this.key = scope + text;
  }

  get words(): readonly string[] {
    this.knownWords ??= this.text.match(WORDS) ?? EMPTY;
    return this.knownWords;
  }

  get marks(): readonly string[] {
    return this.scope === '' ? this.words : this.words.map((word) => this.scope + word);
  }

  get lead(): string {
    return this.words[0] ?? '';
  }
}

export function compareReadLines(oldText: string, text: string, place: TextPlace, found: Difference[]): void {
  const scopes = new Map<string, string>();
  const before = splitLines(oldText, scopes);
  const now = splitLines(text, scopes);
  const pairing = pairLines(before, now);
  const prefix = place.field === '' ? 'Line' : `${place.field}, line`;
  const within = place.field === '' ? '' : ` in ${place.field}`;
  const findHeading = createHeadings(place, now);
  const removedLines = `removed lines${within}`;
  const addedLines = `added lines${within}`;

  before.forEach((old, from) => {
    const to = pairing.partners[from] ?? UNPAIRED;
    const line = now[to];
    if (line === undefined) {
      const describe = (): string =>
        `${prefix} ${from + 1} removed${nameParent(old, before)}: ${quoteReadText(old.text)}`;
      found.push({ heading: place.heading, sort: removedLines, describe });
    } else if (line.text !== old.text && !place.compareData(old.text, line.text)) {
      found.push({
        heading: findHeading(line),
        sort: `lines with a change ${nameChangedWords(old.words, line.words)}${within}`,
        newValue: line.text,
        describe: () => `${prefix} ${to + 1}: ${quoteTextChange(old.text, line.text)}`,
      });
    }
  });
  now.forEach((line, to) => {
    if (!pairing.isAdded(to)) return;
    const describe = (): string => `${prefix} ${to + 1} added: ${quoteReadText(line.text)}`;
    found.push({ heading: findHeading(line), sort: addedLines, describe });
  });

  const from = pairing.findMoved();
  if (from === undefined) return;
  const to = pairing.partners[from] ?? UNPAIRED;
  const example = (): string => `line ${from + 1} is now line ${to + 1}: ${quoteReadText(now[to]?.text ?? '')}`;
  const describe = (): string => `The order of the lines${within} changed. For example, ${example()}`;
  found.push({ heading: place.heading, sort: `changes of order${within}`, describe });
}

function pairLines(before: readonly Line[], now: readonly Line[]): Pairing {
  const pairing = new Pairing(before, now);
  if (before.length === 1 && now.length === 1) pairing.pair(0, 0);
  pairing.pairUnique();
  pairing.pairNeighbours('key');
  pairing.pairByMarks();
  // A repeated line such as `enabled: false` belongs to its neighbours, and not to an equal line elsewhere.
  pairing.pairNeighbours('lead');
  pairing.pairEqual();
  return pairing;
}

/** A line's key includes its scope, so that a value which moves to another YAML item is more than a new order. */
function splitLines(text: string, scopes: Map<string, string>): Line[] {
  const lines: Line[] = [];
  const open: { index: number; indent: number }[] = [];
  // A result can be one short line, 25,000 times.
  const unindented = new Map<string, Line>();
  const shareLine = (line: string): Line => {
    const shared = unindented.get(line) ?? new Line(line, undefined, '');
    unindented.set(line, shared);
    return shared;
  };
  for (const line of text.split('\n')) {
    const indent = line.search(/\S/);
    if (indent === -1) {
      lines.push(shareLine(line));
      continue;
    }
    while ((open.at(-1)?.indent ?? -1) >= indent) open.pop();
    const parent = open.at(-1)?.index;
    const parentKey = parent === undefined ? undefined : lines[parent]?.key;
    open.push({ index: lines.length, indent });
    lines.push(parentKey === undefined ? shareLine(line) : new Line(line, parent, numberScope(parentKey, scopes)));
  }
  return lines;
}

function numberScope(parentKey: string, scopes: Map<string, string>): string {
  const scope = scopes.get(parentKey) ?? `${scopes.size}\n`;
  scopes.set(parentKey, scope);
  return scope;
}

/** An indented line is shown with its block, which is the item that it belongs to in YAML. */
function createHeadings(place: TextPlace, lines: readonly Line[]): (line: Line) => LazyText | undefined {
  const headings = new Map<number, LazyText>();
  return ({ parent }) => {
    if (place.heading !== undefined || parent === undefined) return place.heading;
    const heading = headings.get(parent) ?? ((): string => describeBlock(lines, parent));
    headings.set(parent, heading);
    return heading;
  };
}

function describeBlock(lines: readonly Line[], start: number): string {
  const [first = '', ...following] = lines.slice(start, start + MAX_BLOCK_LINES).map(({ text }) => text);
  const indent = first.search(/\S/);
  const end = following.findIndex((text) => text.trim() !== '' && text.search(/\S/) <= indent);
  const block = [first, ...(end === -1 ? following : following.slice(0, end))].join('\n');
  const isWhole = end !== -1 || start + MAX_BLOCK_LINES >= lines.length;
  if (isWhole && block.length <= MAX_QUOTED) return `Changed block at line ${start + 1}, now ${quoteReadText(block)}`;
  return `Changed block at line ${start + 1}, which starts with ${quoteReadText(first)}`;
}

function nameParent({ parent }: Line, lines: readonly Line[]): string {
  return parent === undefined ? '' : ` from under ${quoteReadText(lines[parent]?.text.trim() ?? '', 100)}`;
}

/** Tells the one line in which a second column has changed from the hundreds with a new timestamp. */
function nameChangedWords(before: readonly string[], now: readonly string[]): string {
  if (before.length !== now.length) return 'in their number of words';
  const places = new Set<string>();
  let name: string | undefined;
  now.forEach((word, index) => {
    if (word !== before[index]) places.add(name ?? `word ${index + 1}`);
    else if (NAME.test(word)) name = quoteFieldName(word.slice(0, -1));
  });
  if (places.size === 0) return 'of spaces or punctuation';
  return places.size > 6 ? `at ${places.size} places` : `at ${[...places].join(', ')}`;
}
