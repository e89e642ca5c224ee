import { diffArrays, diffWordsWithSpace } from 'diff';
import { digestOf } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';

// In characters.
const MAX_QUOTED_WHOLE = 500;
const MAX_SUMMARY = 6_000;
const CONTEXT = 40;

// Comparing more takes seconds.
const DIFF_LIMIT = { maxEditLength: 500 };

/** Tells a model what approvers have changed. Of long values, it only quotes the parts that differ. */
export function summarizeEdits(input: JsonObject, edits: JsonObject): string {
  const opening = 'An approver changed these arguments:';
  const whole = JSON.stringify(edits);
  if (whole.length <= MAX_QUOTED_WHOLE) return `${opening} ${whole}.`;

  const changes = Object.entries(edits).flatMap(([name, value]) =>
    listChanges(name, ownValue(input, name), value).map((text) => ({ name, text })),
  );
  // A rewritten body must not crowd out a changed amount.
  let length = 0;
  const shortestFirst = changes.toSorted((a, b) => a.text.length - b.text.length);
  const omitted = new Set(shortestFirst.filter(({ text }) => (length += text.length) > MAX_SUMMARY));
  const sentences = changes.filter((change) => !omitted.has(change)).map(({ text }) => text);
  if (omitted.size > 0) {
    const names = [...new Set([...omitted].map(({ name }) => name))].join(', ');
    sentences.push(`There are too many changes in ${names} to list them all, so do not rely on your version.`);
  }
  return `${opening} ${Object.keys(edits).join(', ')}. ${sentences.join(' ')}`;
}

function listChanges(path: string, before: Json | undefined, after: Json | undefined): string[] {
  if (after === undefined) return [`${path} was removed.`];
  if (before !== undefined && digestOf(before) === digestOf(after)) return [];
  if (isRecord(before) && isRecord(after))
    return Object.keys({ ...before, ...after }).flatMap((name) =>
      listChanges(`${path}.${name}`, ownValue(before, name), ownValue(after, name)),
    );

  const whole = `${path} is now ${JSON.stringify(after)}.`;
  let parts: string[] | undefined;
  if (Array.isArray(before) && Array.isArray(after)) parts = listChangedItems(path, before, after);
  if (typeof before === 'string' && typeof after === 'string') parts = listChangedPassages(path, before, after);
  return parts !== undefined && parts.join(' ').length < whole.length ? parts : [whole];
}

function listChangedItems(path: string, before: readonly Json[], after: readonly Json[]): string[] | undefined {
  if (before.length === after.length && after.every(isRecord))
    return after.flatMap((item, index) => listChanges(`${path}[${index}]`, before[index], item));
  const toTexts = (items: readonly Json[]): string[] => items.map((item) => JSON.stringify(item));
  const [old, now] = [toTexts(before), toTexts(after)];
  const parts = diffArrays(old, now, DIFF_LIMIT)?.filter((part) => part.added || part.removed);
  // An item that has only moved must not be reported as removed.
  const kept = new Set(now);
  if (parts?.some(({ removed, value }) => removed && value.some((item) => kept.has(item)))) return undefined;
  return parts?.map(({ added, value }) => `${added ? 'Added to' : 'Removed from'} "${path}": ${value.join(', ')}.`);
}

/** Quotes each change with the words around it. Changes that are close together share a passage. */
function listChangedPassages(path: string, before: string, after: string): string[] | undefined {
  const parts = diffWordsWithSpace(before, after, DIFF_LIMIT);
  if (parts === undefined) return undefined;
  let passage = { was: '', is: '' };
  const passages = [passage];
  for (const { value, added, removed } of parts) {
    const isGap = !added && !removed && value.length > 2 * CONTEXT;
    // Half of a number would be a wrong number.
    const text = isGap ? `${value.slice(0, CONTEXT).replace(/\s\S*$|[\d.,]+$/, '')}…` : value;
    if (!added) passage.was += text;
    if (!removed) passage.is += text;
    if (!isGap) continue;
    const lead = `…${value.slice(-CONTEXT).replace(/^\S*\s|^[\d.,]+/, '')}`;
    passage = { was: lead, is: lead };
    passages.push(passage);
  }
  return passages
    .filter(({ was, is }) => was !== is)
    .map(({ was, is }) => `In ${path}, ${JSON.stringify(was)} is now ${JSON.stringify(is)}.`);
}
