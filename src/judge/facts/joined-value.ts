import { readDateValue } from '../../values/date-text.ts';

// Only the server knows the language of a text and how to escape in it. So nothing is escaped, and each position has a
// list of characters that are plain data there in SQL, paths, URLs and search queries alike.
const QUOTED = /^[\p{L}\p{M}\p{N} _.,@+/:&#()'’-]*$/u;
const NAME = /^#?[\p{L}\p{N}_/][\p{L}\p{M}\p{N} _.,@+/&()'’-]*$/u;
const TERM = /^#?[\p{L}\p{N}_][\p{L}\p{M}\p{N}_.@+/-]*$/u;
const NUMBER = /^[-+]?\d+(?:\.\d+)?$/;
const IDENTIFIER = /^[\p{L}\p{N}_]+$/u;

const SQL = /(?:^|[\s(;])(?:select\s|where\s|call\s+[\w.]+\(|exec(?:ute)?\s|pragma\s|describe\s)/i;
const SQL_NAME_FOLLOWS = /(?:\b(?:from|join|table|describe)\s+|[a-z_]\w*\.?)$/i;
const SQL_PATTERN = /\b(?:i?like|similar\s+to)\s[^=]*$/i;
const QUERY_SYNTAX = /[:=<>~|;$*()[\]{}]|,\S|\s-\S/;
const ADDRESS_SYNTAX = /^(?:[a-z][a-z\d+.-]*:\/\/[^/?]*|[a-z]:[\\/]|~\/)|[?&][\w$.[\]-]+=/gi;
const URL_HOST = /:\/\/[^/?#\s]*$/;
const URL_QUERY = /(?:^|[?&])[\w$.[\]-]+=\S*$|[?&][\w$.[\]-]+=/;
const OPERATOR = /(?:^|[ (])(?:AND|OR|NOT|NEAR|[-+]\S+)(?:[ (]|$)/;
const KEYWORD = /(?:^|[ (])(?:and|or|not|null|true|false|empty)(?:[ (]|$)/i;

/** Returns whether a value is only data between two texts, and so can't change what they mean. */
export function keepsMeaning(value: string, before: string, after: string): boolean {
  return !hasSpecialCharacter(value, before, after) && fitsPosition(value, before, after);
}

/** Finds characters that most positions allow, but that mean something in this text, even inside quotes. */
function hasSpecialCharacter(value: string, before: string, after: string): boolean {
  if (value.includes('..')) return true;
  if (value.includes("'") && `${before}${after}`.includes("'")) return true;
  if (value.includes('/') && /[\\/]/.test(before)) return true;
  if (value.includes('_') && SQL_PATTERN.test(before)) return true;
  if (/[&#+,]/.test(value) && URL_QUERY.test(before) && !SQL.test(before)) return true;
  return value.includes('#') && before.includes('/');
}

function fitsPosition(value: string, before: string, after: string): boolean {
  const quoted = findQuotedText(before, after);
  // Quotes can hold another language, such as a path in SQL or a query in JSON.
  if (quoted !== undefined) return quoted.join('') === '' ? QUOTED.test(value) : fitsPosition(value, ...quoted);
  if (URL_HOST.test(before)) return /^[a-z\d-]+$/i.test(value) && /^[\w-]*\./.test(after);
  // A sign would start a comment after "-", and exclude a word from a search after a space.
  if (NUMBER.test(value)) return /^\d/.test(value) || /[=<>(,:]\s*$|\/$/.test(before);

  const text = `${before}0${after}`;
  // Without quotes, a word is a column, as in `WHERE id = id`.
  if (SQL.test(text)) return IDENTIFIER.test(value) && SQL_NAME_FOLLOWS.test(before);
  if (/["'`]/.test(text) && value.includes("'")) return false;
  if (OPERATOR.test(value)) return false;
  if (QUERY_SYNTAX.test(text.replaceAll(ADDRESS_SYNTAX, ''))) return isTerm(value);
  const isPhrase = /\s/.test(text) && /\p{L}/u.test(text) && !text.includes('/');
  if (isPhrase && (KEYWORD.test(value) || /[()]/.test(value))) return false;
  return NAME.test(value) || isTime(value);
}

function isTerm(value: string): boolean {
  return (TERM.test(value) && !KEYWORD.test(value) && !value.includes('--')) || isTime(value);
}

function isTime(value: string): boolean {
  return !value.includes(' ') && readDateValue(value) !== undefined;
}

/** Returns the text on both sides of a position, up to the quotes around it. Returns undefined unless there clearly are some. */
function findQuotedText(before: string, after: string): [before: string, after: string] | undefined {
  const text = before + after;
  // Languages disagree on whether a backslash escapes a quote.
  if (/\\["'`]/.test(text)) return undefined;
  // An apostrophe, as in a comment, opens nothing.
  const strings = text.matchAll(/(?<!\p{L}{2})(["'`])(?:(?!\1).|\1\1)*\1/gsu);
  for (const { index, 0: found } of strings) {
    const end = index + found.length - 1;
    if (index < before.length && end >= before.length)
      return [before.slice(index + 1), after.slice(0, end - before.length)];
  }
  return undefined;
}
