import { LOST_ANSWER } from './lost-answer.ts';

// A longer text is usually content, such as a diff or a web page, in which these words say nothing about the call.
const MAX_LENGTH = 500;
const MAX_LINES = 5;

const WORDS = [
  'fail(?:ed|ures?)|^fail$',
  'errors?|errored|exception',
  'denied|rejected|refused|declined|forbidden|unauthori[sz]ed',
  'unsuccessful|undeliverable|unreachable|insufficient|timed out',
  // A deletion that has worked often warns that it "cannot be undone".
  "unable to|could not|couldn['’]t|can(?: ?not|['’]t)(?! be undone)",
  'not (?:found|allowed|permitted|authori[sz]ed|sent|delivered|saved|valid|possible|available|eligible|supported)',
  // Something is missing. A plural, as in "No duplicates found", is the result of a search.
  "no such|does(?: not|n['’]t) exist|no longer exists",
  String.raw`no (?!error|failure|problem)(?:\p{L}+ ){0,2}\p{L}+(?<![^su]s) (?:was )?(?:found|exists)`,
  // The request is wrong, unlike in "Removed 3 invalid rows".
  String.raw`(?<![\p{L}\d] )invalid|(?:is|are|was) invalid|^(?:unknown|unsupported|missing)`,
  // The other system is overloaded, or apologizes.
  'unavailable|exceeded|limit reached|rate[ -]limited|too many|went wrong|try again|^sorry',
  // An HTTP status, unlike in "404 rows deleted".
  String.raw`(?:HTTP(?:/[\d.]+)?|status(?: code)?):? [45]\d\d`,
  String.raw`^[45]\d\d\W{1,3}(?:bad|not|conflict|gone|locked|unprocessable|unsupported|\p{L}+ required)`,
  LOST_ANSWER.source,
];
// `error.log`, `failed_jobs` and `/var/failed` are names.
const FAILURE = new RegExp(String.raw`(?<![\p{L}\d_/\\@])(?:${WORDS.join('|')})(?![\p{L}\d_/\\@]|\.\p{L})`, 'giu');

// A text that is only a code, such as `card_declined` or `PermissionDenied`, says how the call went.
const CODE = /^\w+$/;

// "No rows were rejected" and "0 tests failed", but not "No route so delivery failed".
const NONE_BEFORE =
  /(?:\b(?:no|none|nothing|zero|without)|(?<![\w.,:#-])0)(?: (?!(?:and|as|because|but|since|so|such) )\p{L}+){0,3} $/iu;
const NOT_BEFORE = /(?:\bnot|\bnever|n['’]t)(?: (?:an?|any|be|been))? $/i;
// "Failed: 0, sent: 3", but not "failed: 0 rows matched".
const NONE_AFTER =
  /^(?:-free\b|(?: \p{L}+)?["']? ?[:=(]? ?(?:0|none|null|false|\[\])(?: *(?:[\n,;|)\]}]|\.?$|\.\s)| +\w+ ?[:=]))/iu;
// "Timeout set to 30" and "timeout=30" describe a setting.
const TIMEOUT_SETTING =
  /^time-?out(?:(?: (?:is|was|has been))? (?:set|updated|changed)\b|(?: to| is|:| ?=) ?\d+(?: ?[a-z]+)?(?:[,;)\n]|\.?$))/i;

/**
 * Returns whether a short text has a word of failure that isn't negated. A word doesn't count if it's in `name`, as for
 * `deny_request`, or if the text repeats it from one of the `values`.
 */
export function mentionsFailure(report: string, name: string, values: () => readonly string[]): boolean {
  if (report.length > MAX_LENGTH || report.split('\n').length > MAX_LINES) return false;
  const text = CODE.test(report) ? listWords(report).join(' ') : report;
  return [...text.matchAll(FAILURE)].some(({ 0: found, index }) => {
    const [before, after] = [text.slice(0, index), text.slice(index + found.length)];
    if (NONE_BEFORE.test(before) || NOT_BEFORE.test(before) || NONE_AFTER.test(after)) return false;
    if (TIMEOUT_SETTING.test(found + after)) return false;
    const phrase = toStems(found);
    if (phrase.every((word) => toStems(name).includes(word))) return false;
    const neighbours = { previous: toStems(before).at(-1), next: toStems(after)[0] };
    return !values().some((value) => isRepeatedFrom(toStems(value), phrase, neighbours));
  });
}

/** The word alone isn't enough, or "Your payment failed" in an email would hide that its "delivery failed". */
function isRepeatedFrom(
  value: readonly string[],
  phrase: readonly string[],
  { previous, next }: Readonly<Record<'previous' | 'next', string | undefined>>,
): boolean {
  return value.some((_, start) => {
    if (!phrase.every((word, offset) => value[start + offset] === word)) return false;
    if (value.length === phrase.length) return true;
    const sharesPrevious = previous !== undefined && value[start - 1] === previous;
    return sharesPrevious || (next !== undefined && value[start + phrase.length] === next);
  });
}

/** Gives "deny" and "denied" the same stem, because a result reports in the past tense what was asked for. */
function toStems(text: string): string[] {
  return listWords(text).map((word) => word.toLowerCase().replace(/(?:ied|y|ed|ures?|e|s)$/, ''));
}

function listWords(text: string): string[] {
  return text.replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2').match(/[\p{L}\d]+/gu) ?? [];
}
