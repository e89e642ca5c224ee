import { mentionsFailure } from './failure-words.ts';
import { isEmptyError, isReturnedError } from './is-returned-error.ts';
import { isResultObject, listAnswers, unwrapText, type ResultObject } from './result-answers.ts';

// The Python library has a port of this folder. test/values/result-vectors.json keeps the two equal.

// Up to two words that say what has failed. In "Resolved error: …" or "Marked as failed", nothing has.
const SUBJECT = String.raw`(?:(?!(?:no|none|nothing|not|without|set|sent|as)\b|(?!un)[a-z]+[a-df-z]ed\b)[a-z]+ ){0,2}`;
const ANNOUNCEMENTS = [
  String.raw`${SUBJECT}[\w.]*(?:error|exception|failure)(?: \S*\d| ?\([^)]*\))? ?(?:[:!\]\n]|- |\.?$)`,
  String.raw`${SUBJECT}(?:error|exception) (?:has )?(?:occurred|while|during|when|from)\b`,
  // "Error tracking is on" names a feature.
  String.raw`error (?!(?:track|logg|report|handl|monitor)ing\b[^:]*$)[a-z]+ing\b`,
  String.raw`error [^:\n]*(?:\bin|\bon|\bwith|\bcode)\b[^:\n]*:`,
  String.raw`${SUBJECT}failed(?:[:!\]\n]|\.(?:\s|$)|$| (?:to|with|because|due)\b)`,
  String.raw`(?:unable to|could not|couldn't|cannot|can't) `,
  String.raw`fatal:|traceback \(most recent`,
];
// "Rows failed: 0" and "error: null" report that there was none.
const NONE = String.raw`(?:\w+ )?\w+: (?:0 *(?:[\n,]|\.?$)|(?:null|none|false|\[\]) *[\n,])`;
// It may follow an emoji or Markdown, but no word of any script.
const ANNOUNCED_ERROR = new RegExp(String.raw`^[^\p{L}\d_"'{]*(?!${NONE})(?:${ANNOUNCEMENTS.join('|')})`, 'iu');
const ANNOUNCEMENT_LENGTH = 200;

const EXPLANATIONS = ['message', 'error', 'errors', 'detail', 'code'];
const REPORT = /^(?:message|msg|status|result|outcome|output|detail|text|reason)$/i;
// A payment that didn't go through has an ID too. A status such as `rejected` may describe a ticket that was updated.
const FAILED_ATTEMPT = /fail|declin|error|insufficient/i;
const ERROR_STATUS = /^(?:[45]\d\d|error)$/i;
const ERROR_FIELD = /^(?:errors?|error_?(?:message|msg|code))$/i;
const SUCCESS_STATUS = /^(?:ok|success|successful|succeeded)$/i;
const OWN_ID = /^id$|(?<!request|trace|correlation|error)(?:_id|Id)$/;

/** Returns whether a result looks like an error, although nothing marks it. A guess never shows that nothing happened. */
export function looksLikeError(result: unknown): boolean {
  if (typeof result === 'string') return ANNOUNCED_ERROR.test(result.trim().slice(0, ANNOUNCEMENT_LENGTH));
  if (!isResultObject(result)) return false;
  return hasErrorShape(result) || looksLikeError(unwrapText(result));
}

/** What an action was asked to do. Its result may repeat these words. */
export interface AskedAction {
  readonly kind: string;
  readonly target?: unknown;
  readonly payload?: unknown;
  readonly adjustments?: { readonly inputs?: unknown } | undefined;
}

/**
 * Returns whether the new result of an action or a tool may report a failure, and so doesn't count as done. This suspects
 * more than `looksLikeError`, which is for facts, reads and stored receipts: those often describe something else that
 * has failed.
 */
export function looksLikeFailedAction(result: unknown, action: AskedAction): boolean {
  return findFailedAnswer(result, action) !== undefined;
}

/** Returns the part of a result that may report a failure. */
export function findFailedAnswer(result: unknown, { kind, target, payload, adjustments }: AskedAction): unknown {
  if (isResultObject(result) && isReturnedError(result)) return result;
  const listValues = (): string[] => listScalars([target, payload, adjustments?.inputs]);
  return listAnswers(result).find((answer) => {
    if (looksLikeError(answer) || isPlainFalse(answer)) return true;
    const isFailure = (text: string): boolean => mentionsFailure(text.trim(), kind, listValues);
    if (!isResultObject(answer)) return typeof answer === 'string' && isFailure(answer);
    if (isReturnedError(answer) || answer['isError'] === true || answer['is_error'] === true) return true;
    if (claimsSuccess(answer)) return false;
    if (hasNewId(answer, listValues))
      return listStatuses(answer).some((text) => FAILED_ATTEMPT.test(text) && isFailure(text));
    return hasErrorField(answer, listValues) || hasErrorCode(answer) || listReports(answer).some(isFailure);
  });
}

/** Includes numbers, because an ID may be one. */
function listScalars(value: unknown): string[] {
  if (typeof value === 'string' || typeof value === 'number') return [String(value)];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listScalars) : [];
}

/** An ID that's empty, or that repeats an argument, is no sign of an effect. */
function hasNewId(result: ResultObject, listValues: () => readonly string[]): boolean {
  return Object.entries(result).some(([name, id]) => {
    if (!OWN_ID.test(name) || !id) return false;
    const isScalar = typeof id === 'string' || typeof id === 'number';
    return !isScalar || !listValues().includes(String(id));
  });
}

/** Recognizes `{ data: null, error }` and `{ errors: [...] }`, unless the error is an argument, as for a logger. */
function hasErrorField(result: ResultObject, listValues: () => readonly string[]): boolean {
  return Object.entries(result).some(([name, error]) => {
    if (!ERROR_FIELD.test(name) || isEmptyError(error)) return false;
    return typeof error !== 'string' || !listValues().includes(error);
  });
}

/** Without a message, a `code` may be anything, such as an area code. */
function hasErrorCode(result: ResultObject): boolean {
  const code = result['message'] || result['msg'] ? result['code'] : undefined;
  return [result['status'], result['statusCode'], result['status_code'], code].some(isErrorStatus);
}

function isErrorStatus(status: unknown): boolean {
  return (typeof status === 'string' || typeof status === 'number') && ERROR_STATUS.test(String(status));
}

function claimsSuccess(result: ResultObject): boolean {
  if (result['success'] === true || result['ok'] === true) return true;
  return listStatuses(result).some((status) => SUCCESS_STATUS.test(status));
}

/** A receipt has a plain value as `{ result }`. */
function isPlainFalse(result: unknown): boolean {
  return result === false || (isResultObject(result) && result['result'] === false && Object.keys(result).length === 1);
}

/** Returns the texts in which a result says how the call went. Beside an ID, `text` is the content of a record. */
function listReports(result: ResultObject): string[] {
  return listTexts(hasOwnId(result) ? { ...result, text: undefined } : result, REPORT);
}

function listStatuses(result: ResultObject): string[] {
  return listTexts(result, /^status$/i);
}

function listTexts(result: ResultObject, names: RegExp): string[] {
  return Object.entries(result).flatMap(([name, value]) =>
    typeof value === 'string' && names.test(name) ? value : [],
  );
}

function hasOwnId(result: ResultObject): boolean {
  return Object.keys(result).some((name) => OWN_ID.test(name));
}

/** Recognizes the body of an API's error. With an ID, a status may describe a record that was written. */
export function hasErrorShape(result: ResultObject): boolean {
  if (result['object'] === 'error' || result['success'] === false || result['ok'] === false) return true;
  if (hasOwnId(result)) return false;
  const status = result['status'] ?? result['statusCode'] ?? result['status_code'];
  return isErrorStatus(status) && EXPLANATIONS.some((name) => Boolean(result[name]));
}
