import type { Json, JsonObject } from '../../../contract/json.ts';
import { groupByKey } from '../../../values/group-by.ts';
import { joinWords } from '../../../values/join-words.ts';
import { capitalizeAcronyms } from '../../../values/label.ts';
import { splitName, toSingular } from '../../../values/name-words.ts';
import { isRecord } from '../../../values/own-value.ts';
import { REDACTED } from '../../../values/secrets.ts';

/** What an argument says about its call, as far as its name tells. */
export type FieldRole =
  /** Chooses what a tool with several jobs does. */
  | 'method'
  /** Contains the subject, as a project does. */
  | 'place'
  | 'identifier'
  /** A title or a subject line. */
  | 'heading'
  | 'other';

/** An argument whose whole value can stand in a title. */
export interface Field {
  /** The name of the call's argument, which may contain the value at some depth. */
  readonly argument: string;
  readonly role: FieldRole;
  readonly label: string;
  readonly text: string;
  readonly isList: boolean;
  /** Further arguments that the text includes, such as a repository's owner. */
  readonly joined?: readonly string[];
}

const MAX_HEADING = 70;
const MAX_OTHER = 40;
const MAX_OTHER_WORDS = 4;
const MAX_DEPTH = 4;

// These match a name's last word, in the singular.
const PROSE = toSet(`
  answer body caption command comment content description detail diff explanation expression html instruction
  justification manifest markdown memo message msg note patch prompt query question rationale reason reply script sql
  statement text thought value`);
const IDENTIFIERS = toSet(`
  account arn branch bucket cc channel collection customer destination dir directory element email field file
  filename filepath folder head host id identifier iid index invoice key kind line name number order path range
  recipient ref sku slug source table tag ticket to uid uri url user username uuid version`);
const HEADINGS = toSet('subject summary title');
const PLACES = toSet(`
  cloud cluster database db env environment namespace org organization owner project repo repository schema team tenant
  workspace`);

const METHOD = /^(?:action|method|operation)$/;
// They differ in each call, whatever its subject is.
const BOOKKEEPING = /^(?:idempotency|correlation|trace) (?:id|key)$/;
// "Tag v1" says as much as "tag name v1", but "first Ana" doesn't.
const SUFFIX = /(?<!\b(?:display|family|first|full|given|last|middle|new|old|short)) (?:id|iid|name|number)(s?)$/;

/** Returns the arguments that are plain values or lists of them, without prose. `tool` has the words of its name. */
export function listFields(values: JsonObject, tool: readonly string[]): Field[] {
  return Object.entries(values).flatMap(([name, value]) => toField(name, name, [value].flat(), tool) ?? []);
}

/** Returns the identifiers and headings inside arguments, such as the `path` of each of `files`. */
export function listNestedFields(values: JsonObject): Field[] {
  return Object.entries(values).flatMap(([argument, value]) => {
    if (PROSE.has(findLastWord(argument))) return [];
    const byName = groupByKey(listLeaves(argument, value, 0), ([name]) => name);
    return [...byName].flatMap(([name, leaves]) => {
      const items = leaves.map(([, item]) => item);
      const field = toField(argument, name, items, []);
      if (field?.role !== 'identifier' && field?.role !== 'heading') return [];
      // Otherwise the ID of a new page's parent would pass for its own.
      const outer = toFieldLabel(argument);
      return { ...field, label: /^(?:id|name|path)$/i.test(name) ? outer : `${outer} ${field.label}` };
    });
  });
}

function listLeaves(name: string, value: Json, depth: number): [string, Json][] {
  if (depth > MAX_DEPTH) return [];
  if (name === 'title' && typeof value === 'object') return [[name, readRichText(value, 0)]];
  if (Array.isArray(value))
    return value.flatMap((item) => listLeaves(name, item, depth + (Array.isArray(item) ? 1 : 0)));
  if (!isRecord(value)) return depth === 0 ? [] : [[name, value]];
  return Object.entries(value)
    .filter(([member]) => !PROSE.has(findLastWord(member)))
    .flatMap(([member, each]) => listLeaves(member, each, depth + 1));
}

/** Notion writes a title as `[{ text: { content } }]`. */
function readRichText(value: Json, depth: number): string {
  if (typeof value !== 'object' || value === null || depth > MAX_DEPTH) return '';
  return Object.entries(value)
    .map(([name, each]) => (name === 'content' && typeof each === 'string' ? each : readRichText(each, depth + 1)))
    .join('');
}

function toField(argument: string, name: string, items: readonly Json[], tool: readonly string[]): Field | undefined {
  if (!items.every((item) => typeof item === 'string' || typeof item === 'number')) return undefined;
  const isProse = PROSE.has(findLastWord(name)) && items.some((item) => typeof item === 'string');
  if (isProse || items.length === 0 || BOOKKEEPING.test(splitName(name).join(' '))) return undefined;

  const role = findRole(name, tool);
  const texts = items.map(String);
  if (!texts.every((text) => isShowable(text, role, name))) return undefined;
  return { argument, role, label: toFieldLabel(name), text: joinWords(texts), isList: texts.length > 1 };
}

function findRole(name: string, tool: readonly string[]): FieldRole {
  const last = findLastWord(name);
  if (METHOD.test(name)) return 'method';
  if (HEADINGS.has(last)) return 'heading';
  // As `invoice` in `pay_invoice`, or `project_id` in `delete_project`.
  const noun = findLastWord(toFieldLabel(name));
  if (tool.some((word) => toSingular(word) === noun)) return 'identifier';
  if (PLACES.has(noun)) return 'place';
  return IDENTIFIERS.has(last) || /^resource_?type$/i.test(name) ? 'identifier' : 'other';
}

function isShowable(text: string, role: FieldRole, name: string): boolean {
  // A title is one line, in which other white space wouldn't show as it is.
  if (!/^\S+(?: \S+)*$/.test(text) || /\p{Cc}/u.test(text) || text.includes(REDACTED)) return false;
  if (role === 'heading') return text.length <= MAX_HEADING;
  const words = text.split(' ').length;
  if (role === 'other') return text.length <= MAX_OTHER && words <= MAX_OTHER_WORDS && !/ .*[.!?;]$/.test(text);
  // Any name can hold prose, as `source` may hold a program.
  const mayHaveSpaces = /^(?:dir|directory|file|filename|filepath|folder|name|path)$/.test(findLastWord(name));
  return words <= MAX_OTHER_WORDS || mayHaveSpaces || /\.[a-z]\w{1,3}$/i.test(text);
}

function toFieldLabel(name: string): string {
  const words = splitName(name).join(' ');
  return capitalizeAcronyms(words.replace(SUFFIX, (suffix, plural: string) => (plural === '' ? '' : suffix)));
}

function findLastWord(name: string): string {
  return toSingular(splitName(name).at(-1) ?? '');
}

function toSet(words: string): ReadonlySet<string> {
  return new Set(words.trim().split(/\s+/));
}
