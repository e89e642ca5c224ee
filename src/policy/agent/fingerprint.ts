import { digestOf } from '../../contract/canonical.ts';
import { truncate } from '../../contract/text.ts';

// Characters of Unicode's private use area, which later steps do not mistake for text.
const MASKED = '\u{E000}';
const KEPT_SCHEME = '\u{E001}';
const KEPT_DIGITS = 0xe010;

// The beginning identifies the error, and matching time grows with the square of the length.
const MOST_CHARACTERS = 1_000;

const END = String.raw`\s'"\x60<>()[\]{},;:|`;
const ALONE = String.raw`(?<![\p{L}\p{N}])`;
const ALONE_TO_HERE = String.raw`(?![\p{L}\p{N}])`;
const NUMBER = String.raw`\d+(?:[.,]\d+)*`;
const SIGN = String.raw`(?:(?<![\p{L}\p{N}])[+-])?`;
const UNIT = '(?:ns|us|µs|ms|s|m|h|d|secs?|mins?|hrs?|milliseconds?|seconds?|minutes?|hours?|days?)(?![\\p{L}])';
// A number after a letter belongs to the word.
const IN_WORD = String.raw`\p{L}${NUMBER}`;

const STATUS_CODE =
  /((?:HTTP(?:\/\d+(?:\.\d+)*)?|status(?:[ _-]?code)?)[ :='"`]+)([1-5]\d\d)(?![\p{L}\p{N}]|[.,]\d)/giu;
const WEB_ADDRESS = new RegExp(String.raw`([a-z][a-z0-9+.-]*):\/\/([^${END}/?#]+)(:\d+)?([/?#][^${END}]*)?`, 'giu');
const QUOTED = /(?<![\p{L}\p{N}])(['"`])(.*?)\1/gu;
const PATH_START = String.raw`(?:\/[^${END}]|[a-z]:[\\/]|\\\\[^${END}])`;
const BEGINS_AS_PATH = new RegExp(`^${PATH_START}`, 'iu');
const ABSOLUTE_PATH = new RegExp(
  String.raw`(?<=^|[\s'"\x60([{<=:,;|])${PATH_START}[^${END}]*(?::\d+(?::\d+)?${ALONE_TO_HERE})?`,
  'giu',
);
const DATE = String.raw`\d{4}-\d{2}-\d{2}`;
const TIME = String.raw`\d{2}:\d{2}(?::\d{2}(?:[.,]\d+)?)?(?:Z|[+-]\d{2}:?\d{2})?`;
const IDS = [
  '[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}',
  String.raw`${DATE}(?:[T ]${TIME})?`,
  String.raw`\d{8}T\d{6}Z`,
  '0x[0-9a-f]+',
  String.raw`(?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{8,}`,
].map((id) => new RegExp(`${ALONE}(?:${id})${ALONE_TO_HERE}`, 'giu'));
const DURATION = `${SIGN}${NUMBER} ?${UNIT}`;
const DURATIONS = new RegExp(`${IN_WORD}|${DURATION}(?: ?${DURATION})*`, 'gu');
const NUMBERS = new RegExp(String.raw`${IN_WORD}|${SIGN}${NUMBER}(?:e[+-]?\d+)?`, 'giu');

/**
 * Returns the same fingerprint for messages of one type that differ only in numbers, ids, times and paths. In doubt,
 * text is kept, so that different errors stay different.
 */
export function errorFingerprint(errorType: string, message: string): string {
  return digestOf([errorType, maskVariableParts(truncate(message, MOST_CHARACTERS))]);
}

function maskVariableParts(message: string): string {
  const text = message
    .replace(/\s+/gu, ' ')
    .trim()
    .replace(STATUS_CODE, (_all, before: string, code: string) => before + protectStatusCodeFromMasking(code))
    .replace(
      WEB_ADDRESS,
      (_all, scheme: string, host: string, port?: string, rest?: string) =>
        `${scheme}${KEPT_SCHEME}${host}${port === undefined ? '' : `:${MASKED}`}${rest === undefined ? '' : MASKED}`,
    )
    .replace(QUOTED, (all, quote: string, content: string) => (isPathOrId(content) ? `${quote}${MASKED}${quote}` : all))
    .replace(ABSOLUTE_PATH, MASKED);
  return IDS.reduce((masked, id) => masked.replace(id, MASKED), text)
    .replace(DURATIONS, maskNumber)
    .replace(NUMBERS, maskNumber);
}

/** Encodes a status code so that later steps do not mask it. */
function protectStatusCodeFromMasking(code: string): string {
  return String.fromCodePoint(...Array.from(code, (digit) => KEPT_DIGITS + Number(digit)));
}

function isPathOrId(quoted: string): boolean {
  return BEGINS_AS_PATH.test(quoted) || (/\d/.test(quoted) && !/\s/.test(quoted) && !quoted.includes(KEPT_SCHEME));
}

/** Masks a number, unless it is part of a word. */
function maskNumber(match: string): string {
  return /^\p{L}/u.test(match) ? match : MASKED;
}
