import type { Action } from '../../contract/action.ts';
import type { ShownRead } from '../../contract/agent/shown-reads.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { countText } from '../../values/count-text.ts';
import { MAX_RELATED, relateReads, type RelatedRead } from './related-reads.ts';
import { summarizeRecord } from '../../policy/review/result-line.ts';
import { toLabel } from '../../values/label.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { asText, isRecord } from '../../values/own-value.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';

const MAX_TEXT = 240;
// Cutting a note of this length would save a few lines, and hide its end, such as who signed it and when.
const MAX_WHOLE_TEXT = 480;
const MAX_COMMENTS = 4;
// A row of a table is shown whole.
const MAX_ROW_FIELDS = 8;
// Hundreds of steps can quote the same long read. Past this, a quote only links to it.
const MAX_UNFOLDED_CHARACTERS = 1_000_000;
const BOOKKEEPING = /^(?:created|updated)_?at$/i;
const DISCUSSION = /comment|review|note|repl|message/i;

interface Quotation {
  readonly line: string;
  /** The end of the subject's discussion, where an objection may follow an approval. */
  readonly comments?: readonly string[];
  /** The subject in full, if the quote leaves anything out. */
  readonly whole?: string;
}

type Excerpt = Omit<Quotation, 'whole'> & { readonly isShortened: boolean };

/** The step replaces a text that the agent has read. */
interface Rewrite {
  readonly label: string;
  readonly change: { readonly was: string; readonly willBe: string };
}

/** What the agent read about a step's subject. A server wrote all of it. */
export type StepEvidence = Pick<RelatedRead, 'index' | 'source'> & (Quotation | Rewrite);

/** `reads` must be those that the viewer may see. `index` is a read's position among them. */
export function listEvidence(actions: readonly Action[], reads: readonly ShownRead[]): StepEvidence[][] {
  const related = relateReads(actions, reads);
  let room = MAX_UNFOLDED_CHARACTERS;
  return actions.map(({ payload }, at) =>
    (related[at] ?? []).map(({ subject, ...read }, position) => {
      if (position >= MAX_RELATED) return { ...read, line: 'The reads have more on this step.' };
      const shown = showSubject(subject, payload);
      if (!('line' in shown)) return { ...read, ...shown };
      const { isShortened, ...quote } = shown;
      const whole = isShortened && room > 0 ? formatWhole(subject) : undefined;
      room -= whole?.length ?? 0;
      return { ...read, ...quote, ...omitUndefined({ whole }) };
    }),
  );
}

function showSubject(subject: RelatedRead['subject'], payload: JsonObject): Excerpt | Rewrite {
  if (typeof subject !== 'string') {
    const comments = quoteDiscussion(subject);
    return { ...describeRecord(subject), ...(comments.length > 0 && { comments }) };
  }
  const [name, willBe] = Object.entries(payload).find(([, value]) => isRewrite(subject, value)) ?? [];
  if (name === undefined || typeof willBe !== 'string') {
    const line = shorten(subject, subject.length <= MAX_WHOLE_TEXT ? MAX_WHOLE_TEXT : MAX_TEXT);
    return { line, isShortened: line !== shorten(subject, Infinity) };
  }
  return { label: toLabel(name), change: { was: subject, willBe } };
}

function isRewrite(old: string, value: Json): boolean {
  if (typeof value !== 'string' || !value.includes('\n')) return false;
  const lines = new Set(value.split('\n'));
  const oldLines = old.split('\n').filter((line) => line.trim() !== '');
  return oldLines.filter((line) => lines.has(line)).length >= oldLines.length / 3;
}

function describeRecord(record: JsonObject): Excerpt {
  const filled = Object.entries(record).filter(([, value]) => value !== null && value !== '');
  const fields = filled.filter(([name]) => !BOOKKEEPING.test(name));
  const isRow = fields.length <= MAX_ROW_FIELDS && fields.every(([, value]) => typeof value === 'string');
  if (!isRow) {
    const { line, link, rest } = summarizeRecord(record);
    return { line, isShortened: (rest ?? link) !== undefined };
  }
  const text = fields.map(formatField).join('; ');
  const omitted = filled.length - fields.length;
  const line = shorten(text) + (omitted === 0 ? '' : ` (and ${countText(omitted, 'more field')})`);
  return { line, isShortened: line !== shorten(text, Infinity) };
}

function formatWhole(subject: RelatedRead['subject']): string {
  if (typeof subject === 'string') return subject;
  // A value's own lines are indented, so that they can't pass for fields.
  return Object.entries(subject)
    .map((field) => formatField(field).replaceAll('\n', '\n  '))
    .join('\n');
}

function formatField([name, value]: [string, Json]): string {
  return `${toLabel(name)}: ${asText(value) ?? JSON.stringify(value, undefined, 2)}`;
}

function quoteDiscussion(record: JsonObject): string[] {
  const lists = Object.entries(record).flatMap(([name, each]) =>
    DISCUSSION.test(name) && Array.isArray(each) ? each : [],
  );
  const comments = lists.flatMap(quoteComment);
  const omitted = comments.length - MAX_COMMENTS;
  return omitted > 0 ? [`${countText(omitted, 'more comment')}, and then:`, ...comments.slice(omitted)] : comments;
}

function quoteComment(entry: Json): string[] {
  const text = isRecord(entry) ? asText(entry['body'] ?? entry['text'] ?? entry['content']) : undefined;
  if (!isRecord(entry) || !text) return [];
  const person = entry['user'] ?? entry['author'];
  const name = asText(isRecord(person) ? (person['login'] ?? person['username'] ?? person['name']) : person);
  return [`${name ? shorten(name) : 'Someone'} wrote: “${shorten(text)}”`];
}

function shorten(text: string, maxLength = MAX_TEXT): string {
  return truncateWithEllipsis(text.replaceAll(/\s+/g, ' ').trim(), maxLength);
}
