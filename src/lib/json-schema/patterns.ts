import { ownValue } from '../../values/own-value.ts';

// Go and Rust write these as `[[:alpha:]]`, and Java as `\p{Alpha}`.
const POSIX_CLASSES: Readonly<Record<string, string>> = {
  alnum: 'a-zA-Z0-9',
  alpha: 'a-zA-Z',
  ascii: '\\x00-\\x7f',
  blank: ' \\t',
  cntrl: '\\x00-\\x1f\\x7f',
  digit: '0-9',
  graph: '!-~',
  lower: 'a-z',
  print: ' -~',
  punct: '!-\\/:-@\\[-`\\{-~',
  space: '\\t-\\r ',
  upper: 'A-Z',
  word: '\\w',
  xdigit: '0-9a-fA-F',
};

const ANCHORS: Readonly<Record<string, string>> = { '\\A': '(?<![^])', '\\z': '(?![^])', '\\Z': '(?![^])' };

const LEADING_FLAGS = /^(?<start>\^?)\(\?(?<flags>[imsux]+)\)/;
const ESCAPE = String.raw`\\Q.*?(?:\\E|$)|\\[pPxu]\{[^}]*\}|\\[pP]\w|\\.`;
const POSIX_CLASS = String.raw`\[:\^?\w+:\]`;
const SET = String.raw`\[\^?\]?(?:${POSIX_CLASS}|\\.|[^\]\\])*\]`;
const TOKEN = String.raw`${ESCAPE}|${SET}|\(\?P<|\(\?P=\w+\)|\(\?#[^)]*\)|\{(?:\d+,?\d*|,\d+)\}|.`;
const SET_MEMBER = new RegExp(`${ESCAPE}|${POSIX_CLASS}|.`, 'gsu');

/**
 * Compiles a pattern of JavaScript, Python, Rust (which Pydantic uses), Go or Java. Returns undefined if it's invalid, or
 * JavaScript has no equivalent.
 */
export function compilePattern(pattern: string): RegExp | undefined {
  return tryRegExp(pattern, 'u') ?? translatePattern(pattern);
}

// Without the flag `u`, JavaScript would accept most foreign syntax, but read `\A` as the letter A.
function translatePattern(pattern: string): RegExp | undefined {
  const { start = '', flags = '' } = LEADING_FLAGS.exec(pattern)?.groups ?? {};
  const isVerbose = flags.includes('x');
  const tokens = (start + pattern.replace(LEADING_FLAGS, ''))
    .match(new RegExp(isVerbose ? `#[^\\n]*|${TOKEN}` : TOKEN, 'gsu'))
    ?.filter((token) => !(isVerbose && /^[\s#]/.test(token)));
  if (tokens === undefined || combinesSets(tokens)) return undefined;
  return tryRegExp(tokens.map(translateToken).join(''), `u${flags.replaceAll(/[ux]/g, '')}`);
}

/** In Java and Rust, `[a-z&&[^b]]` and `[a[0-9]]` are one set. */
function combinesSets(tokens: readonly string[]): boolean {
  const members = tokens.filter((token) => token.startsWith('[')).map(listSetMembers);
  if (members.some((set) => set.some((member, index) => member === '&' && set[index + 1] === '&'))) return true;
  return tokens.includes(']') && members.some((set) => set.includes('['));
}

function translateToken(token: string): string {
  if (token.startsWith('\\')) return ownValue(ANCHORS, token) ?? translateEscape(token, false);
  if (token.startsWith('[') && token !== '[') return translateSet(token);
  if (token === '(?P<') return '(?<';
  if (token.startsWith('(?P=')) return `\\k<${token.slice(4, -1)}>`;
  if (token.startsWith('(?#')) return '';
  if (token.startsWith('{,')) return `{0${token.slice(1)}`;
  return ['{', '}', ']'].includes(token) ? quote(token) : token;
}

function listSetMembers(set: string): string[] {
  return (
    set
      .replace(/^\[\^?/, '')
      .slice(0, -1)
      .match(SET_MEMBER) ?? []
  );
}

function translateSet(set: string): string {
  const members = listSetMembers(set);
  const isClass = (member = ''): boolean => /^(?:\\[dswp]|\[:)/i.test(member);
  const translated = members.map((member, index) => {
    if (member.startsWith('\\')) return translateEscape(member, true);
    // An unknown name becomes an invalid escape.
    if (member.startsWith('[:')) return ownValue(POSIX_CLASSES, member.slice(2, -2)) ?? '\\p';
    const isPlainHyphen = member === '-' && (isClass(members[index - 1]) || isClass(members[index + 1]));
    return isPlainHyphen || member === ']' ? quote(member) : member;
  });
  return `${set.startsWith('[^') ? '[^' : '['}${translated.join('')}]`;
}

function translateEscape(escape: string, isInSet: boolean): string {
  if (escape.startsWith('\\Q')) return quote(escape.slice(2).replace(/\\E$/, ''));
  if (escape.startsWith('\\x{')) return `\\u${escape.slice(2)}`;
  if (/^\\p./i.test(escape)) return translateProperty(escape, isInSet);
  return /^\\[a-z\d]/i.test(escape) ? escape : quote(escape.slice(1));
}

function translateProperty(escape: string, isInSet: boolean): string {
  const prefix = escape.slice(0, 2);
  const name = escape.slice(2).replaceAll(/[{}]/g, '');
  const isNegated = prefix === '\\P';
  const members = ownValue(POSIX_CLASSES, name.toLowerCase());
  if (members !== undefined && !isInSet) return `[${isNegated ? '^' : ''}${members}]`;
  if (members !== undefined && !isNegated) return members;
  const property = name.replace(/^Is/, '');
  return tryRegExp(`\\p{${property}}`, 'u') ? `${prefix}{${property}}` : `${prefix}{Script=${property}}`;
}

function quote(text: string): string {
  return text.replaceAll(/./gsu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);
}

function tryRegExp(source: string, flags: string): RegExp | undefined {
  try {
    return new RegExp(source, flags);
  } catch {
    return undefined;
  }
}
