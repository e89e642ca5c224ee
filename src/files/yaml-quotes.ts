import { parseDocument } from 'yaml';

/** A part of a YAML text. `end` is exclusive. */
interface Span {
  readonly start: number;
  readonly end: number;
}

interface Source {
  readonly text: string;
  /** The same text, with comments and the contents of quotes blanked, so that only its structure is left. */
  readonly shape: string;
}

/** A value that needs quotes. `quoted` is undefined if the author may have meant something other than a string. */
interface Unquoted extends Span {
  readonly quoted: string | undefined;
}

/** The whole text after a correction, which keeps its line numbers, and the place of the corrected value in it. */
interface QuotedText extends Span {
  readonly text: string;
}

const MAX_ENTRY_LENGTH = 4_000;
// Quotes within the same kind of quotes, as in 'input.to in ['card', 'bank']'.
const NESTED_QUOTES = /(['"])(?:(?:(?!\1).)*[ ([]\1[\w.@/-](?:(?!\1).)*\1)+(?:(?!\1).)*\1/.source;
const QUOTES = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*'/.source;
// The apostrophe in "it's" opens no quote, and the number in "Fix #12" may not be meant as a comment.
const QUOTE_OR_COMMENT = new RegExp(
  String.raw`(?<![\p{L}\d'"\\])(?:${NESTED_QUOTES}|${QUOTES})|(?<!\S)#(?!\d).*`,
  'gu',
);
const ENTRY_START = /^( *(?:- +)+)(?:[\w.-]+: +)?|^( *)[\p{L}\w'"][^:\n[{]*: +/gmu;
const FIELD_START = /^\s*([\p{L}\w'"][\p{L}\w'" ./-]*):\s/u;
const ITEM_FIELD_START = /^\s*[\w.-]+:\s/;
const PROSE_FIELDS: readonly string[] = ['because', 'title', 'description', 'prompt', 'question'];

/**
 * Adds the missing quotes to the field or list item at `offset`. Returns undefined if none are missing, or if quotes
 * could hide another mistake, such as the missing comma in `{ tool: refund when: input.amount > 5 }`.
 */
export function addMissingQuotes(text: string, offset: number): QuotedText | undefined {
  const source = { text, shape: text.replaceAll(QUOTE_OR_COMMENT, blankContents) };
  const entry = findEntryValue(source.shape, offset);
  if (entry === undefined) return undefined;
  let corrected = text;
  for (const { start, end, quoted } of listUnquoted(source, entry, false).toReversed()) {
    if (quoted === undefined) return undefined;
    corrected = corrected.slice(0, start) + quoted + corrected.slice(end);
  }
  if (corrected === text) return undefined;
  return { text: corrected, start: entry.start, end: entry.end + corrected.length - text.length };
}

function blankContents(part: string): string {
  return part.startsWith('#') ? ' '.repeat(part.length) : `"${'_'.repeat(part.length - 2)}"`;
}

/** Returns the value of the field or list item at `offset`. A value in brackets can take several lines. */
function findEntryValue(shape: string, offset: number): Span | undefined {
  let end = 0;
  for (const { 0: prefix, 1: hyphens, 2: spaces = '', index } of shape.matchAll(ENTRY_START)) {
    if (index > offset) return undefined;
    if (index < end) continue;
    const start = index + prefix.length;
    const lineEnd = shape.indexOf('\n', findClosingBracket(shape, start) ?? start);
    end = lineEnd === -1 ? shape.length : lineEnd;
    if (end < offset) continue;
    const nextIndent = /^( *)\S/m.exec(shape.slice(end))?.[1] ?? '';
    const continuesBelow = nextIndent.length > (prefix === hyphens ? prefix.indexOf('-') : (hyphens ?? spaces).length);
    return continuesBelow || end - start > MAX_ENTRY_LENGTH ? undefined : { start, end };
  }
  return undefined;
}

/** Returns undefined unless a bracket opens at `start` and is closed. */
function findClosingBracket(shape: string, start: number): number | undefined {
  const opening = shape.charAt(start);
  const closing = { '{': '}', '[': ']', '(': ')' }[opening];
  if (closing === undefined) return undefined;
  let depth = 0;
  for (let at = start; at < Math.min(shape.length, start + MAX_ENTRY_LENGTH); at += 1) {
    if (shape[at] === opening) depth += 1;
    if (shape[at] === closing) depth -= 1;
    if (depth === 0) return at;
  }
  return undefined;
}

function listUnquoted(source: Source, span: Span, isInBrackets: boolean): Unquoted[] {
  const padded = source.shape.slice(span.start, span.end).trimEnd();
  const shape = padded.replace(/^\s*(?:&[\w-]+\s*)?/, '');
  const end = span.start + padded.length;
  const start = end - shape.length;
  if (/^(?:\[|\{(?!\{))/.test(shape) && findClosingBracket(source.shape, start) === end - 1) {
    const items = splitAtCommas(source.shape, { start: start + 1, end: end - 1 });
    const values = shape.startsWith('{') ? listFieldValues(source, items) : listItemValues(source, items);
    return values?.flatMap((value) => listUnquoted(source, value, true)) ?? [{ start, end, quoted: undefined }];
  }
  const written = source.text.slice(start, end);
  if (!needsQuotes(written, shape, isInBrackets)) return [];
  const meant = findMeantString(written, shape);
  return [{ start, end, quoted: meant === undefined ? undefined : quoteString(meant) }];
}

function splitAtCommas(shape: string, { start, end }: Span): Span[] {
  const items: Span[] = [];
  let from = start;
  for (let at = start; at < end; at += 1) {
    at = findClosingBracket(shape, at) ?? at;
    if (shape[at] !== ',') continue;
    items.push({ start: from, end: at });
    from = at + 1;
  }
  return shape.slice(from, end).trim() === '' ? items : [...items, { start: from, end }];
}

/** An item can be a single field, as in `[read: .env]`. */
function listItemValues({ shape }: Source, items: readonly Span[]): Span[] {
  return items.map(({ start, end }) => {
    const [name = ''] = ITEM_FIELD_START.exec(shape.slice(start, end)) ?? [];
    return { start: start + name.length, end };
  });
}

/** Returns undefined for a stray item, such as `ben` in `{ approvers: ana, ben }`. */
function listFieldValues({ shape }: Source, items: readonly Span[]): Span[] | undefined {
  const fields: { readonly name: string; readonly start: number; end: number }[] = [];
  for (const { start, end } of items) {
    const item = shape.slice(start, end);
    const [prefix, name = ''] = FIELD_START.exec(item) ?? [];
    const previous = fields.at(-1);
    if (prefix !== undefined) fields.push({ name, start: start + prefix.length, end });
    else if (previous !== undefined && continuesField(previous.name, item)) previous.end = end;
    else return undefined;
  }
  return fields;
}

/** Returns whether the text after a comma belongs to the value before it, and isn't a field with a missing colon. */
function continuesField(name: string, item: string): boolean {
  if (/^\s*[a-z]+:|[<>=[]/.test(item)) return false;
  return PROSE_FIELDS.includes(name) || (name === 'run' && !/^\s+[a-z]/.test(item));
}

function needsQuotes(written: string, shape: string, isInBrackets: boolean): boolean {
  const isOtherSyntax = /^$|^\*[a-z][\w-]*$|^!![a-z]+ |^[|>][\d+-]*$/i.test(shape);
  if (isOtherSyntax) return false;
  const hasSyntax = /^[!*[{]|:\s/.test(written) || (isInBrackets && /[,[\]{}]/.test(written));
  if (hasSyntax && !shape.startsWith('"')) return true;
  return parseDocument(`name: ${written}`).errors.length > 0;
}

function findMeantString(written: string, shape: string): string | undefined {
  const mayHideField = /(?:^|[\s,[{])[a-z]\w*:(?:\s|$)/.test(shape);
  const isOtherMistake = /\n|^- |^[|>“”„‘’]|^`.*`$|,$/.test(written) || /\s#/.test(shape);
  if (mayHideField || isOtherMistake || !hasPairedBrackets(shape)) return undefined;
  const hasNestedQuotes = /^"_*"$/.test(shape) || /^'[^']*\w'\w.*'$/.test(written);
  if (hasNestedQuotes) return written.includes('\\') ? undefined : written.slice(1, -1);
  if (!/^(?:['"[]|\{(?!\{))/.test(shape)) return written;
  // A string or a list can begin a condition or a pattern, as in "vip" in input.tags and {src,test}/**.
  const firstEnd = shape.startsWith('"') ? shape.indexOf('"', 1) : (findClosingBracket(shape, 0) ?? -1);
  return /^(?:[\w./*]| (?:in|[=!]=|[<>]=?|\+) )/.test(shape.slice(firstEnd + 1)) ? written : undefined;
}

function hasPairedBrackets(shape: string): boolean {
  const count = (bracket: string): number => shape.split(bracket).length;
  return count('[') === count(']') && count('{') === count('}') && count('(') === count(')');
}

function quoteString(value: string): string {
  return value.includes("'") && !/["\\]/.test(value) ? `"${value}"` : `'${value.replaceAll("'", "''")}'`;
}
