// JSON inside JSON doubles each backslash.
const CONTROL_ESCAPE = /\\{1,8}[bfnrtv]/g;
const MARKDOWN_ESCAPE = /\\{1,8}(?=[._@+-])/g;
const HEX_ESCAPE = /\\{1,8}(?:u[\da-fA-F]{4}|x[\da-fA-F]{2})|&#x[\da-fA-F]{1,4};/g;
const DECIMAL_ESCAPE = /&#(\d{1,5});/g;
const URL_ESCAPES = /(?:%[\da-f]{2})+/gi;
const TERMINAL_COLOUR = /\p{Cc}\[[\d;]*m/gu;
const NON_ASCII_DIGIT = /[^\P{Nd}\d]/gu;
// Scripts without capitals, such as Chinese, Korean, Thai and Arabic, need no space between a word and an ID.
const CASELESS_LETTER = /[\p{Lo}\p{Lm}]/gu;

/** Decodes a text so that the IDs in it are whole words. Search the original too: `C:\node-1` has no escape. */
export function toSearchText(text: string): string {
  const decoded = text
    .replace(CONTROL_ESCAPE, ' ')
    .replace(MARKDOWN_ESCAPE, '')
    .replace(HEX_ESCAPE, (escape) => String.fromCodePoint(Number.parseInt(escape.replace(/[^\da-f]/gi, ''), 16)))
    .replace(DECIMAL_ESCAPE, (_, code: string) => String.fromCodePoint(Number(code)))
    .replace(URL_ESCAPES, decodeUrlEscapes)
    .replace(TERMINAL_COLOUR, ' ');
  return decoded
    .normalize('NFKC')
    .replace(NON_ASCII_DIGIT, toAsciiDigit)
    .replace(CASELESS_LETTER, ' $& ')
    .trim()
    .toLowerCase();
}

function decodeUrlEscapes(escapes: string): string {
  try {
    return decodeURIComponent(escapes);
  } catch {
    return escapes;
  }
}

/** Unicode lists each script's digits in order, starting with zero. */
function toAsciiDigit(digit: string): string {
  const code = digit.codePointAt(0) ?? 0;
  let zero = code;
  while (/\p{Nd}/u.test(String.fromCodePoint(zero - 1))) zero -= 1;
  return String((code - zero) % 10);
}
