// Some servers put a result between marks such as `<untrusted-data-ID>`, and tell the model not to follow instructions
// inside them. The ID is random, so that the data can't close the marks.
import { tryParseJson } from '../../values/json.ts';

export const MARK_ID = String.raw`[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}`;
// The sentences around the marks are dropped, so they must be too short to hide much. This also keeps the match linear.
const MAX_SENTENCE = 300;
// Supabase's wording. It has to start the text, or a value that quotes it could pass for the whole result.
const OPENING = new RegExp(
  String.raw`^Below is the result of [^\n]{0,${MAX_SENTENCE}}?<(untrusted-data-${MARK_ID})>[^\n]{0,${MAX_SENTENCE}}\n\n<\1>\n`,
);
// Its releases send that text as a JSON string, or as the only field of an object.
const ENCODED_OPENING = /^(?:\{\s*"result":\s*)?"(?=Below is the result of )/;
const STRING_CONTENT = /^(?:[^"\\\n]+|\\u[\da-f]{4}|\\[^u\n])*/i;

/** Returns the data between the marks of a whole text, or undefined if it has none. */
export function readMarkedData(text: string): string | undefined {
  const { data, isClosed } = splitMarks(text) ?? {};
  return isClosed ? data : undefined;
}

/** Returns the data between the marks of a read's result, which may be cut off. Other results stay as they are. */
export function omitMarks(result: string): string {
  const opening = ENCODED_OPENING.exec(result)?.[0];
  if (opening === undefined) return splitMarks(result)?.data ?? result;

  const content = STRING_CONTENT.exec(result.slice(opening.length))?.[0] ?? '';
  const rest = result.slice(opening.length + content.length);
  const text = tryParseJson(`"${content}"`);
  if (typeof text !== 'string') return result;
  if (rest.startsWith('"')) return (/^"\s*\}?\s*$/.test(rest) ? readMarkedData(text) : undefined) ?? result;
  // The cut may have split an escape, and a note follows on its own line.
  const data = splitMarks(text)?.data;
  return data === undefined ? result : data + rest.replace(/^\\[^\n]*/, '');
}

function splitMarks(text: string): { readonly data: string; readonly isClosed: boolean } | undefined {
  const [opening, name] = OPENING.exec(text) ?? [];
  if (opening === undefined) return undefined;
  const [data = '', after, ...others] = text.slice(opening.length).split(`\n</${name}>`);
  if (after === undefined) return { data, isClosed: false };
  // Only the server's one closing sentence is dropped.
  const closing = after.replaceAll(`<${name}>`, '').trim();
  return others.length === 0 && closing.length <= MAX_SENTENCE && !closing.includes('\n')
    ? { data, isClosed: true }
    : undefined;
}
