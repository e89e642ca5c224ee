import { mentionsFailure } from './failure-words.ts';
import { listStrings } from './list-strings.ts';

type Fields = Readonly<Record<string, unknown>>;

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
const REPORT = /^(?:message|status|result|outcome|output|detail|text|reason)$/i;
// A payment that didn't go through has an ID too. A status such as `rejected` may describe a ticket that was updated.
const FAILED_ATTEMPT = /fail|declin|error|insufficient/i;
const OWN_ID = /^id$|(?<!request|trace|correlation|error)(?:_id|Id)$/;

/** Returns whether a result looks like an error, although nothing marks it. A guess never shows that nothing happened. */
export function looksLikeError(result: unknown): boolean {
  if (typeof result === 'string') return ANNOUNCED_ERROR.test(result.trim().slice(0, ANNOUNCEMENT_LENGTH));
  if (!isRecord(result)) return false;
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
 * Returns whether the new result of an action may report a failure. This suspects more than `looksLikeError`, which is
 * for facts, reads and stored receipts: those often describe something else that has failed.
 */
export function looksLikeFailedAction(result: unknown, { kind, target, payload, adjustments }: AskedAction): boolean {
  if (looksLikeError(result) || isPlainFalse(result)) return true;
  const listValues = (): string[] => listStrings([target, payload, adjustments?.inputs]);
  return listReports(result).some((text) => mentionsFailure(text.trim(), kind, listValues));
}

/** A receipt has a plain value as `{ result }`. */
function isPlainFalse(result: unknown): boolean {
  return result === false || (isRecord(result) && result['result'] === false && Object.keys(result).length === 1);
}

/** Returns the texts in which a result says how the call went. */
function listReports(result: unknown): string[] {
  if (typeof result === 'string') return [result];
  if (!isRecord(result)) return [];
  const text = unwrapText(result);
  if (text !== undefined) return [text];
  if (result['success'] === true || result['ok'] === true) return [];
  const hasId = hasOwnId(result);
  return Object.entries(result).flatMap(([name, value]) => {
    if (typeof value !== 'string') return [];
    const isReport = hasId ? /^status$/i.test(name) && FAILED_ATTEMPT.test(value) : REPORT.test(name);
    return isReport ? value : [];
  });
}

function hasOwnId(result: Fields): boolean {
  return Object.keys(result).some((name) => OWN_ID.test(name));
}

/** Recognizes the body of an API's error. With an ID, a status may describe a record that was written. */
export function hasErrorShape(result: Fields): boolean {
  if (result['object'] === 'error' || result['success'] === false || result['ok'] === false) return true;
  if (hasOwnId(result)) return false;
  const status = result['status'] ?? result['statusCode'] ?? result['status_code'];
  const hasErrorStatus = /^"?(?:[45]\d\d|error)"?$/i.test(JSON.stringify(status ?? null));
  return hasErrorStatus && EXPLANATIONS.some((name) => Boolean(result[name]));
}

/** A receipt has a plain text as `{ text }` or `{ result }`, and FastMCP returns `{ result: [{ type: 'text', text }] }`. */
function unwrapText(result: Fields): string | undefined {
  if (Object.keys(result).length !== 1) return undefined;
  const value = result['text'] ?? result['result'] ?? result['content'];
  const part: unknown = Array.isArray(value) ? value[0] : undefined;
  const text = isRecord(part) && part['type'] === 'text' ? part['text'] : value;
  return typeof text === 'string' ? text : undefined;
}

function isRecord(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
