// An MCP tool has no target and often no key, so only its arguments tell what a step is about. In doubt, two steps are
// about different things: a needless warning costs less than a missing payment that nobody notices.
import type { Action } from '../../contract/action.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord } from '../../values/own-value.ts';
import { isRedacted } from '../../values/secrets.ts';
import { AMOUNTS, BESIDE_AMOUNT, EXPLANATIONS, splitWords } from '../call/remarks.ts';

// These are compared with the last word of an argument's name. A file's `sha` changes along with its content.
const TEXTS = [...EXPLANATIONS, ...BESIDE_AMOUNT, 'body', 'text', 'content', 'notes', 'changelog', 'value', 'sha'];
const RECORDS = ['id', 'number', 'index', 'issue', 'ticket', 'order', 'invoice', 'claim', 'reference'];
const NAMES = ['name', 'title', 'subject', 'tag', 'version', 'path', 'filename', 'key', 'slug'];
// Any other word may name a place, and many unrelated texts go to one `channel_id`, `list_id` or `queue_name`.
const SUBJECTS = ['file', 'page', 'document', 'comment', 'task', 'release', 'pull', 'merge', 'request', 'pr'];

interface Argument {
  readonly words: readonly string[];
  readonly was: Json;
  readonly is: Json;
}

/** Returns whether a later action does the same to the same thing, with only another text or amount. */
export function hasSameSubject(first: Action, later: Action): boolean {
  if (first.kind !== later.kind || canonicalize(first.target) !== canonicalize(later.target)) return false;
  if (isRedacted(first.target) || isRedacted(first.payload) || isRedacted(later.payload)) return false;
  const all = pairArguments(first.payload, later.payload);
  const subject = all.filter((each) => !isText(each) && !isAmount(each));
  const hasTarget = Object.keys(first.target).length > 0;
  if (subject.some(hasChanged) || (subject.length === 0 && !hasTarget)) return false;

  // Beside an amount, only the memo may say which invoice is paid.
  const isIdentified = !all.some(isAmount) && (hasTarget || subject.some(isIdentifier));
  return isIdentified || all.filter(isText).every(keepsWords);
}

/** Returns a text that two actions share if they have the same subject, so that long lists needn't compare all pairs. */
export function toSubjectKey({ kind, target, payload }: Action): string {
  return canonicalize([kind, target, omitRewordable(payload)]);
}

/** Returns whether an argument is a text or an amount, which may change while the subject stays the same. */
export function isRewordable(name: string): boolean {
  const word = splitWords(name).at(-1) ?? '';
  return TEXTS.includes(word) || AMOUNTS.includes(word);
}

function omitRewordable(values: JsonObject): JsonObject {
  const kept = Object.entries(values).filter(([name, value]) => value !== null && !isRewordable(name));
  return Object.fromEntries(kept.map(([name, value]) => [name, isRecord(value) ? omitRewordable(value) : value]));
}

/** Returns whether two payments name different records, such as two invoices of one vendor. */
export function paysOtherRecord(first: JsonObject, later: JsonObject): boolean {
  const all = pairArguments(first, later);
  return all.some(isAmount) && all.some((each) => endsWithAny(each, RECORDS) && hasChanged(each));
}

/** Looks into objects, but not into lists. */
function pairArguments(first: JsonObject, later: JsonObject): Argument[] {
  const [before, after] = [new Map(Object.entries(first)), new Map(Object.entries(later))];
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((name) => {
    const [was, is] = [before.get(name) ?? null, after.get(name) ?? null];
    return isRecord(was) && isRecord(is) ? pairArguments(was, is) : { words: splitWords(name), was, is };
  });
}

function endsWithAny({ words }: Argument, endings: readonly string[]): boolean {
  return endings.includes(words.at(-1) ?? '');
}

function hasChanged({ was, is }: Argument): boolean {
  return canonicalize(was) !== canonicalize(is);
}

function isText(argument: Argument): boolean {
  const areTexts = [argument.was, argument.is].every((value) => value === null || typeof value === 'string');
  return areTexts && endsWithAny(argument, TEXTS);
}

function isAmount(argument: Argument): boolean {
  return endsWithAny(argument, AMOUNTS);
}

function isIdentifier(argument: Argument): boolean {
  const known = [...RECORDS, ...NAMES, ...SUBJECTS];
  if (argument.was === null || !argument.words.every((word) => known.includes(word))) return false;
  return endsWithAny(argument, RECORDS) || endsWithAny(argument, NAMES);
}

/** "Raise prices" may become "PRICE-7 Raise prices", but "Invoice 17" not "Invoice 18". */
function keepsWords({ was, is }: Argument): boolean {
  const kept = new Set(listWords(is));
  return listWords(was).every((word) => kept.has(word));
}

function listWords(text: Json): string[] {
  return typeof text === 'string' ? (text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []) : [];
}
