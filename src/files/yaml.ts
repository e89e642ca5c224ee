import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  Scalar,
  visit,
  type Document,
  type Pair,
  type YAMLError,
  type YAMLMap,
} from 'yaml';
import type { Fault } from '../contract/issues.ts';
import { validateIntegerSize } from '../contract/large-integer.ts';
import { listYamlWarnings, type FileFormat, type YamlWarning } from './yaml-warnings.ts';

/** A parsed YAML text, with the positions of its parts. */
export interface ParsedYaml {
  readonly value: unknown;
  /** Returns the position of a part as `line:column`. */
  locate(segments: Fault['segments']): string;
  /** Returns the source of an unquoted value that YAML does not read as text, such as `1.10`. Undefined for text. */
  getNonTextSource(segments: Fault['segments']): string | undefined;
  listWarnings(format: FileFormat): YamlWarning[];
}

interface Mistake {
  readonly offset: number;
  readonly message: string;
}

/** The limit of a file that has no lower one. Parsing it takes seconds, and Temporal accepts no larger input. */
export const MAX_YAML_BYTES = 2_000_000;

/** Reads YAML or JSON. Throws an Error for the first mistake, which starts with `file:line:column`. */
export function parseYaml(file: string, content: string): ParsedYaml {
  // Some old programs end lines with only a carriage return.
  const text = content.replaceAll(/\r\n?/g, '\n');
  const lineCounter = new LineCounter();
  const formatOffsetAsLineColumn = (offset: number): string => {
    const { line, col } = lineCounter.linePos(offset);
    return `${line}:${col}`;
  };
  // Names are always text, even 1.10 or on.
  const options = { uniqueKeys: false, stringKeys: true, merge: true, prettyErrors: false, lineCounter };
  const document = parseDocument(text, options);
  const mistake = findFirstMistake(document, text);
  if (mistake !== undefined) throw new Error(`${file}:${formatOffsetAsLineColumn(mistake.offset)}: ${mistake.message}`);
  try {
    return {
      value: document.toJS(),
      locate: (segments) => formatOffsetAsLineColumn(findNearestEntryOffset(document, segments)),
      getNonTextSource: (segments) => findSourceOfNonTextValue(document, segments),
      listWarnings: (format) => listYamlWarnings(document, lineCounter, format),
    };
  } catch (cause) {
    // A small text can expand to unlimited data through its aliases, so the parser rejects too many of them.
    throw new Error(`${file}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
}

/** Later mistakes often only follow from the first one. */
function findFirstMistake(document: Document, text: string): Mistake | undefined {
  const syntaxErrors = [...document.errors, ...document.warnings].map(describeSyntaxError);
  const mistakes = [findMisreadValue(document, text), findDuplicateKey(document), ...syntaxErrors];
  return mistakes.filter((each) => each !== undefined).toSorted((one, other) => one.offset - other.offset)[0];
}

const QUOTES_HINT = 'if a value contains punctuation such as : , [ { * or !, put it in quotes';

// Quotes don't help with these, and the parser's messages don't say what does.
const CLEARER_MESSAGES: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  MULTILINE_IMPLICIT_KEY:
    'the line is not a field such as "name: value"; correct it, or remove it if it is a Markdown fence or a // comment',
  MULTIPLE_DOCS: 'the file contains a second YAML document; move the second document to its own file',
  TAB_AS_INDENT: 'the line is indented with a tab; YAML needs spaces',
};

function describeSyntaxError({ code, message, pos: [offset] }: YAMLError): Mistake {
  return { offset, message: CLEARER_MESSAGES[code] ?? `${message.replaceAll(/\s*\n\s*/g, ' ')} (${QUOTES_HINT})` };
}

/** The parser's own check compares each key with all earlier ones, which takes minutes for a large map. */
function findDuplicateKey(document: Document): Mistake | undefined {
  let found: Mistake | undefined;
  visit(document, {
    Pair(_, pair, ancestors) {
      const map = ancestors.at(-1);
      const name = isScalar(pair.key) ? pair.key.value : undefined;
      if (!isMap(map) || typeof name !== 'string' || findPair(map, name) === pair) return undefined;
      found = {
        offset: getNodeOffset(pair.key) ?? 0,
        message: 'this field appears twice; merge it into the first one',
      };
      return visit.BREAK;
    },
  });
  return found;
}

const PAIRS = new WeakMap<YAMLMap, ReadonlyMap<string, Pair>>();

/** Returns the first entry with a name. */
function findPair(map: YAMLMap, name: string | number): Pair | undefined {
  const toEntry = (pair: Pair): [string, Pair][] => (isScalar(pair.key) ? [[String(pair.key.value), pair]] : []);
  const pairs = PAIRS.get(map) ?? new Map(map.items.flatMap(toEntry).toReversed());
  PAIRS.set(map, pairs);
  return pairs.get(String(name));
}

/** Returns the first value that YAML reads differently than it is written, or the first alias without an anchor. */
function findMisreadValue(document: Document, text: string): Mistake | undefined {
  let found: Mistake | undefined;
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
const LOST_TEXT =
  'the text after # would be a comment; quote the whole text, or put a space after # if you want a comment';
const BACKSLASH =
  'a backslash within double quotes starts an escape sequence; use single quotes, or write two backslashes';
const WRONG_SPACE = 'the line has a no-break space or a similar character; replace that character with a normal space';

// In a real comment, a space follows the #. In `Fix #12` or the channel `#general`, none does.
const NUMBER_BEHIND = /^[ \t]+#\d/;
const NAME_BEHIND = /^[ \t]*#[^\s#!]/;
const WINDOWS_PATH = /^"[A-Za-z]:\\[^\\]/;
// As indentation, or after a colon or hyphen, where YAML only accepts a normal space.
const UNUSUAL_SPACE = /(?:^-?|:)[\u00a0\u2000-\u200b\u202f\u3000\ufeff]/u;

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
  // Such a space would become part of a name, or turn a whole field into text.
  const hasWrongSpace = type === Scalar.PLAIN && place !== 'value' && UNUSUAL_SPACE.test(source);
  return hasWrongSpace ? WRONG_SPACE : undefined;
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
