import { compile } from 'html-to-text';
import type { Verdict } from '../../contract/approval/terms.ts';

export type Reply =
  { readonly verdict: Verdict; readonly reason?: string } | { readonly verdict: null; readonly reason?: never };

export type ReplyType = 'text/plain' | 'text/html';

// Must match the whole line, so that longer words and sentences are not decisions.
const ANSWER = /^(approve|reject)(?:\s*:(.*))?$/is;

// The answer comes first, and the library's time grows with the square of the open tags. Anyone can send such mail.
const MAX_HTML = 200_000;
const MAX_TAGS = 10_000;

/**
 * Reads the decision in the decoded text of a reply. Only a first unquoted line that is exactly an answer counts as a
 * decision.
 */
export function parseMailDecision(body: string, contentType: ReplyType = 'text/plain'): Reply {
  const isHtml = contentType === 'text/html';
  const [answer = '', ...wrapped] = readFirstUnquotedParagraph(
    isHtml ? htmlToTextWithoutQuotations(body.slice(0, MAX_HTML).split('<', MAX_TAGS).join('<')) : body,
  );
  const [, word, reasonStart] = ANSWER.exec(answer) ?? [];
  if (word === undefined) return { verdict: null };
  // Mail programs wrap long lines of plain text.
  const lines = reasonStart === undefined ? [] : [reasonStart, ...(isHtml ? [] : wrapped)];
  const reason = lines.join(' ').trim().replaceAll(/\s+/g, ' ');
  if (word.toLowerCase() === 'approve') return { verdict: 'approve', ...(reason === '' ? {} : { reason }) };
  return { verdict: 'reject', reason: reason === '' ? 'no reason given' : reason };
}

// Outlook draws a line, other programs write a title between dashes. A signature starts with two dashes.
const SEPARATOR = /^(?:--$|[_=-]{5,}$|-{2,} ?\p{L}[^-]*-{2,}$)/u;
// The first header of a quoted mail, in the common languages of mail programs.
const FROM = /^\*?(?:from|von|de|da|van|från|fra|od|от|差出人|发件人|寄件者|보낸 사람) ?[:：]/iu;
const HEADER = /^\*?[\p{L} ]{1,20}[:：]/u;
const ADDRESS = /\S@\S/;

/** Returns whether the quoted mail or a signature starts at the first of these lines. */
function isQuotationStart([line = '', next = '', third = '']: readonly string[]): boolean {
  if (line.startsWith('>') || SEPARATOR.test(line)) return true;
  if (FROM.test(line)) return ADDRESS.test(line) || HEADER.test(next);
  // "On Monday, Mandate <approvals@example.org> wrote:" may be wrapped once.
  const isAttribution = (text: string): boolean => ADDRESS.test(text) && /[:：]$/.test(text);
  if (isAttribution(line) || (line.endsWith(':') && next.startsWith('>'))) return true;
  const isWrapped = /^(?:On|Am|Le|El|Il|Op|Em) .*\d/.test(line) && (third === '' || third.startsWith('>'));
  return isWrapped && isAttribution(`${line} ${next}`);
}

/** Returns the trimmed lines of the first unquoted paragraph, without a signature. */
function readFirstUnquotedParagraph(text: string): string[] {
  const lines = text.split(/\r\n|\n|\r/).map((line) => line.trim());
  const start = lines.findIndex((line) => line !== '' && !line.startsWith('>'));
  if (start === -1) return [];
  const end = lines.findIndex(
    (line, index) => index > start && (line === '' || isQuotationStart(lines.slice(index, index + 3))),
  );
  return lines.slice(start, end === -1 ? undefined : end);
}

/** Elements that only start a new line. The library would add marks to them or join them. */
const LINES = 'center dd dt h1 h2 h3 h4 h5 h6 hr li ol pre td th tr ul'.split(' ');

/** Elements whose content the sender did not write. */
const LEFT_OUT = ['blockquote', 'img', 'noscript', 'template', 'title'];

/**
 * Converts an HTML message to text, with one line for each block and without quotations and hidden parts. Leaves out
 * everything after an element that is not closed.
 */
const htmlToTextWithoutQuotations: (html: string) => string = compile({
  // The whole document, because text outside the body is displayed too.
  baseElements: { selectors: [] },
  selectors: [
    { selector: 'a', format: 'inline' },
    ...LINES.map((selector) => ({ selector, format: 'block' })),
    ...LEFT_OUT.map((selector) => ({ selector, format: 'skip' })),
  ],
  // People do not nest elements this deep, and the library recurses for each level.
  limits: { maxDepth: 500 },
  // Excludes the zero-width space, so that a word that contains one is not an answer.
  whitespaceCharacters: ' \t\r\n\f',
  wordwrap: false,
});
