import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  Scalar,
  visit,
  YAMLParseError,
  type Document,
  type Pair,
  type YAMLError,
  type YAMLMap,
} from 'yaml';
import type { Fault } from '../contract/issues.ts';
import { validateIntegerSize } from '../contract/large-integer.ts';
import { BACKSLASH, describeMissingQuotes, describeYamlError, findCommonMistake, LOST_TEXT } from './yaml-errors.ts';
import { addMissingQuotes } from './yaml-quotes.ts';
import { listYamlWarnings, type FileFormat, type YamlWarning } from './yaml-warnings.ts';

/** A parsed YAML text, with the positions of its parts. */
export interface ParsedYaml {
  readonly value: unknown;
  /** Returns the position of a part as `line:column`. */
  locate(segments: Fault['segments']): string;
  /** Returns the source of an unquoted value that YAML does not read as text, such as `1.10`. Undefined for text. */
  getNonTextSource(segments: Fault['segments']): string | undefined;
  /** Returns the error for a part that is valid YAML but lacks quotes, such as `{ because: too much, ask Lea }`. */
  explainMissingQuotes(segments: Fault['segments']): string | undefined;
  listWarnings(format: FileFormat): YamlWarning[];
}

interface YamlOptions {
  /** Whether an error may repeat a whole line. Leave it off for a file that can contain credentials. */
  readonly showsLines?: boolean;
  /** Returns the errors that would remain after the missing quotes are added, so that they are reported together. */
  readonly checkCorrected?: (text: string) => string | undefined;
}

/** The limit of a file that has no lower one. Parsing it takes seconds, and Temporal accepts no larger input. */
export const MAX_YAML_BYTES = 2_000_000;

// More errors at once would not help.
const MAX_FAULTS = 5;

/** Reads YAML or JSON. Throws an Error with one line per fault, which starts with `file:line:column`. */
export function parseYaml(
  file: string,
  content: string,
  { showsLines = false, checkCorrected }: YamlOptions = {},
): ParsedYaml {
  // Some old programs end lines with only a carriage return.
  const text = content.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n');
  const lineCounter = new LineCounter();
  const formatOffsetAsLineColumn = (offset: number): string => {
    const { line, col } = lineCounter.linePos(offset);
    return `${line}:${col}`;
  };
  const document = readDocument(text, lineCounter);
  const faults = [...document.errors, ...document.warnings].slice(0, MAX_FAULTS);
  const changed = faults.length > 0 ? undefined : findMisreadValue(document, text);
  const isValid = faults.length === 0 && changed === undefined;
  const explainQuotes = (offset: number | undefined): string | undefined => {
    const corrected = correctQuotes(text, offset);
    if (corrected === text) return undefined;
    const advice = describeMissingQuotes(file, text, corrected, showsLines);
    const isRepaired = !isValid && findFirstFault(readDocument(corrected), corrected) === undefined;
    const remaining = isRepaired ? checkCorrected?.(corrected) : undefined;
    return remaining === undefined ? advice : `${advice}\n${remaining}`;
  };
  const missingQuotes = explainQuotes(faults.length > 0 ? findFirstFault(document, text) : changed?.offset);
  if (missingQuotes !== undefined && showsLines) throw new Error(missingQuotes);
  if (faults.length > 0) {
    const slip = findCommonMistake(blankBlockTexts(document, text));
    if (slip !== undefined) throw new Error(`${file}:${slip.line}:${slip.column}: ${slip.message}`);
    // Within brackets, the parser reports several errors about "flow" collections, and none mentions quotes.
    if (missingQuotes !== undefined && faults.some(({ message }) => /flow/i.test(message)))
      throw new Error(missingQuotes);
    const lines = faults.map((fault) => {
      const { offset = fault.pos[0], message = describeYamlError(fault) } =
        findSyntaxMistake(document, text, fault) ?? {};
      return `${file}:${formatOffsetAsLineColumn(offset)}: ${message}`;
    });
    throw new Error([...new Set(lines)].join('\n'));
  }
  if (changed !== undefined) throw new Error(`${file}:${formatOffsetAsLineColumn(changed.offset)}: ${changed.message}`);
  try {
    return {
      value: document.toJS(),
      locate: (segments) => formatOffsetAsLineColumn(findNearestEntryOffset(document, segments)),
      getNonTextSource: (segments) => findSourceOfNonTextValue(document, segments),
      explainMissingQuotes: (segments) => explainQuotes(findNearestEntryOffset(document, segments)),
      listWarnings: (format) => listYamlWarnings(document, lineCounter, format),
    };
  } catch (cause) {
    // A small text can expand to unlimited data through its aliases, so the parser rejects too many of them.
    throw new Error(`${file}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
}

function readDocument(text: string, lineCounter = new LineCounter()): Document {
  // Names are always text, even 1.10 or on.
  const options = { uniqueKeys: false, stringKeys: true, merge: true, prettyErrors: false, lineCounter };
  const document = parseDocument(text, options);
  const duplicates = listDuplicateKeys(document);
  if (duplicates.length > 0)
    document.errors = [...document.errors, ...duplicates].toSorted((one, other) => one.pos[0] - other.pos[0]);
  return document;
}

/** The parser's own check compares each key with all earlier ones, which takes minutes for a large map. */
function listDuplicateKeys(document: Document): YAMLParseError[] {
  const errors: YAMLParseError[] = [];
  visit(document, {
    Map(_, map) {
      for (const pair of map.items) {
        const { key } = pair;
        const isDuplicate = isScalar(key) && typeof key.value === 'string' && findPair(map, key.value) !== pair;
        if (!isDuplicate || errors.length === MAX_FAULTS) continue;
        const offset = getNodeOffset(key) ?? 0;
        errors.push(new YAMLParseError([offset, offset + 1], 'DUPLICATE_KEY', 'Map keys must be unique'));
      }
    },
  });
  return errors;
}

const PAIRS = new WeakMap<YAMLMap, ReadonlyMap<string, Pair>>();

/** Returns the first entry with a name. */
function findPair(map: YAMLMap, name: string | number): Pair | undefined {
  const toEntry = (pair: Pair): [string, Pair][] => (isScalar(pair.key) ? [[String(pair.key.value), pair]] : []);
  const pairs = PAIRS.get(map) ?? new Map(map.items.flatMap(toEntry).toReversed());
  PAIRS.set(map, pairs);
  return pairs.get(String(name));
}

function findFirstFault(document: Document, text: string): number | undefined {
  const offsets = [...document.errors, ...document.warnings].map(({ pos }) => pos[0]);
  return offsets.toSorted((one, other) => one - other)[0] ?? findMisreadValue(document, text)?.offset;
}

/** Adds quotes at the fault at `offset` and at the following ones, for as long as that makes their entries valid. */
function correctQuotes(text: string, offset: number | undefined, attempts = MAX_FAULTS): string {
  const quoted = offset === undefined || attempts === 0 ? undefined : addMissingQuotes(text, offset);
  if (quoted === undefined) return text;
  const next = findFirstFault(readDocument(quoted.text), quoted.text);
  const isStillInvalid = next !== undefined && next >= quoted.start && next <= quoted.end;
  return isStillInvalid ? text : correctQuotes(quoted.text, next, attempts - 1);
}

interface Slip {
  readonly offset: number;
  readonly message: string;
}

/** Blanks block texts (`|` and `>`), which may contain anything. */
function blankBlockTexts(document: Document, text: string): string {
  let rest = text;
  visit(document, {
    Scalar(_, { type, range }) {
      if ((type !== Scalar.BLOCK_LITERAL && type !== Scalar.BLOCK_FOLDED) || !range) return;
      const [start, end] = range;
      rest = rest.slice(0, start) + rest.slice(start, end).replaceAll(/[^\n]/g, ' ') + rest.slice(end);
    },
  });
  return rest;
}

/** Returns the start of a syntax mistake that the parser reports elsewhere, with a clearer message. */
function findSyntaxMistake(
  document: Document,
  text: string,
  { code, pos: [start], message }: YAMLError,
): Slip | undefined {
  if (message.startsWith('Missing closing')) {
    let offset = start;
    visit(document, {
      Scalar(_, scalar) {
        if (scalar.type === Scalar.QUOTE_DOUBLE || scalar.type === Scalar.QUOTE_SINGLE)
          offset = getNodeOffset(scalar) ?? start;
      },
    });
    return { offset, message: 'the opening quote has no closing quote; add the closing quote' };
  }
  const line = text.slice(text.lastIndexOf('\n', start) + 1).split('\n')[0] ?? '';
  if (/(?:[:[,-]\s*)[“”„‘’]/.test(line))
    return { offset: start, message: 'the line has typographic quotes; use " or \'' };
  if (code !== 'BLOCK_AS_IMPLICIT_KEY' && code !== 'MULTILINE_IMPLICIT_KEY') return undefined;
  if (/^\s*(?:- +)?\w+:[^\s/]/.test(line))
    return { offset: start, message: 'the name of a field needs a space after its colon' };
  const before = text.slice(text.lastIndexOf('\n', start) + 1, start);
  const next = /^[^\n]*\n *(?=[^\s#])/.exec(text.slice(start));
  if (next === null || !/:\s+$/.test(before) || /:\s/.test(next[0])) return undefined;
  // A field on the next line continues the text if it is indented further.
  const advice = 'the line continues the text of the previous line; indent the line like the field above';
  return { offset: start + next[0].length, message: advice };
}

/** Returns the first value that YAML reads differently than it is written, or the first alias without an anchor. */
function findMisreadValue(document: Document, text: string): Slip | undefined {
  let found: ReturnType<typeof findMisreadValue>;
  // `alias.resolve` would search the whole document for each alias.
  const anchors = new Set<string | undefined>();
  visit(document, {
    Alias(_, alias) {
      if (anchors.has(alias.source)) return undefined;
      const message = `there is no anchor &${alias.source}; quote a value that begins with *`;
      found = { offset: getNodeOffset(alias) ?? 0, message };
      return visit.BREAK;
    },
    Value(place, node) {
      anchors.add(node.anchor);
      const message =
        node.tag === '!' ? LOST_NEGATION : isScalar(node) ? describeMisreadValue(node, place, text) : undefined;
      if (message === undefined) return undefined;
      found = { offset: getNodeOffset(node) ?? 0, message };
      return visit.BREAK;
    },
  });
  return found;
}

const LOST_NEGATION = "YAML drops a ! at the start of a value; quote the whole text, as in '!input.force'";

// In a real comment, a space follows the #. In `Fix #12` or the channel `#general`, none does.
const NUMBER_BEHIND = /^[ \t]+#\d/;
const NAME_BEHIND = /^[ \t]*#[^\s#!]/;
const WINDOWS_PATH = /^"[A-Za-z]:\\[^\\]/;

function describeMisreadValue(
  { value, source = '', type, range }: Scalar,
  place: unknown,
  text: string,
): string | undefined {
  if (typeof value === 'number') return validateIntegerSize(value, source);
  if (typeof value === 'boolean') return undefined;
  const [start, end] = range ?? [0, 0];
  const isLost =
    type === Scalar.PLAIN && (value === null ? NAME_BEHIND : NUMBER_BEHIND).test(text.slice(end, end + 100));
  if (isLost) return LOST_TEXT;
  if (type === Scalar.QUOTE_DOUBLE && WINDOWS_PATH.test(text.slice(start, start + 5))) {
    return BACKSLASH;
  }
  // An unusual space character would become part of the name.
  if (place === 'key' && type === Scalar.PLAIN) return findCommonMistake(source)?.message;
  // A field whose colon is followed by an unusual space character is read as text.
  const isAlone = place !== 'key' && place !== 'value' && type === Scalar.PLAIN;
  return isAlone && typeof value === 'string' ? findCommonMistake(value)?.message : undefined;
}

function findNode(document: Document, segments: Fault['segments']): unknown {
  let node: unknown = document.contents;
  for (const segment of segments) {
    if (isAlias(node)) node = node.resolve(document);
    if (isMap(node)) node = findPair(node, segment)?.value;
    else if (isSeq(node)) node = node.items[Number(segment)];
    else return undefined;
  }
  return isAlias(node) ? node.resolve(document) : node;
}

function findSourceOfNonTextValue(document: Document, segments: Fault['segments']): string | undefined {
  const node = findNode(document, segments);
  return isScalar(node) && node.type === Scalar.PLAIN && typeof node.value !== 'string' ? node.source : undefined;
}

/** Returns the position of a member's name or of a list item. For a missing one, returns that of its nearest parent. */
function findNearestEntryOffset(document: Document, segments: Fault['segments']): number {
  let node: unknown = document.contents;
  let start = getNodeOffset(node) ?? 0;
  for (const segment of segments) {
    if (isAlias(node)) node = node.resolve(document);
    if (isMap(node)) {
      const pair = findPair(node, segment);
      if (pair === undefined) return start;
      start = getNodeOffset(pair.key) ?? start;
      node = pair.value;
    } else if (isSeq(node)) {
      node = node.items[Number(segment)];
      start = getNodeOffset(node) ?? start;
    } else {
      return start;
    }
  }
  return start;
}

function getNodeOffset(node: unknown): number | undefined {
  return (node as { readonly range?: readonly number[] | null } | null | undefined)?.range?.[0];
}
