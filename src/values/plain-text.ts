import { replaceHiddenCharacters } from './joiner.ts';
import { truncate } from './truncate.ts';
import { redactSecrets } from './secrets.ts';

/**
 * Makes untrusted text safe for one line of a terminal or a message: marks line breaks, and escapes control characters
 * and marks that reorder text in JSON's notation. JSON text keeps its value.
 */
export function escapeControls(text: string): string {
  return replaceHiddenCharacters(text.replaceAll(/\r?\n/g, ' ↵ '), escapeAsJson);
}

/** Returns a value as JSON with control characters escaped. */
export function toEscapedJson(value: unknown, indent = 0): string {
  return JSON.stringify(value, null, indent).split('\n').map(escapeControls).join('\n');
}

/** Returns names and values as two aligned columns. Leaves out undefined values. */
export function formatTwoColumns(rows: readonly (readonly [string, string | undefined])[]): string {
  const defined = rows.flatMap(([name, value]) => (value === undefined ? [] : [[name, value] as const]));
  const width = Math.max(...defined.map(([name]) => name.length));
  return defined
    .map(([name, value]) => `${name.padEnd(width)}  ${value.replaceAll('\n', `\n${' '.repeat(width + 2)}`)}`)
    .join('\n');
}

/** Quotes a text as one word for a POSIX shell. Does not escape control characters, which would change the word. */
export function quoteForShell(text: string): string {
  return /^[\w./:@%+=-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Returns a branch as an argument of a suggested git command, which would read a leading `+` as "force". */
export function quoteBranch(branch: string): string {
  return quoteForShell(branch.startsWith('+') ? `refs/heads/${branch}` : branch);
}

/** Returns an id as an argument of a suggested command. Other clients choose ids with spaces. */
export function quoteIdForShell(id: string): string {
  return quoteForShell(escapeControls(id));
}

/** Adds a full stop to a text that has no end mark, so that another sentence can follow. */
export function ensureEndPunctuation(text: string): string {
  return text + findFullStop(text);
}

/** Returns what ends a sentence whose last words are this text, such as a title in a link: a full stop, or nothing. */
export function findFullStop(text: string): '.' | '' {
  return /[.!?]$/.test(text) ? '' : '.';
}

/** For a title or an objective that punctuation follows. An ellipsis stays. */
export function dropFullStop(text: string): string {
  return text.replace(/(?<!\.)\.$/, '');
}

const MOST = 60;

/** Quotes an invalid value for an error message: on one line, escaped, at most 60 characters. */
export function quoteInvalidValue(text: string): string {
  return escapeControls(JSON.stringify(text.length > MOST ? `${truncate(text, MOST)}...` : text));
}

/**
 * Makes an agent's text safe to show and record: redacts credentials, writes control characters, marks that reorder
 * text and lone surrogates as \u{hex}, and truncates to `maxCharacters`.
 */
export function toSafeText(text: string, maxCharacters: number): string {
  // Escaping never shortens text, so the rest cannot be needed.
  const escaped = replaceHiddenCharacters(redactSecrets(text).slice(0, maxCharacters + 1), escapeAsCodePoint);
  return escaped.length > maxCharacters ? `${truncate(escaped, maxCharacters - 3)}...` : escaped;
}

function escapeAsJson(character: string): string {
  return character
    .split('')
    .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .join('');
}

function escapeAsCodePoint(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
}

/** Joins names with commas. Of a longer list than `most`, names the first ones and counts the others. */
export function nameSome(names: readonly string[], most = 3): string {
  const named = names.slice(0, most).join(', ');
  return names.length > most ? `${named} and ${names.length - most} more` : named;
}

/** Puts each text in double quotes, and joins them with commas. */
export function quoteEach(texts: readonly string[]): string {
  return texts.map((text) => JSON.stringify(text)).join(', ');
}
