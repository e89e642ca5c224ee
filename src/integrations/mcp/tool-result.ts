import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Json, JsonObject } from '../../contract/json.ts';
import { asText, isRecord } from '../../values/own-value.ts';
import { isNestedTooDeeply, MAX_JSON_DEPTH } from '../../values/recordable-json.ts';
import { parseExactly } from './json.ts';
import type { Packet, Rpc } from './message.ts';

const TOO_DEEP = `it's nested more than ${MAX_JSON_DEPTH} levels deep`;
const MALFORMED = "it doesn't have the form of a tool's result";
const CHECKSUM_DIGITS = 16;
const RESULT_FIELDS = ['content', 'structuredContent', 'isError', 'resultType', '_meta'];

/** Returns why a part of an answer can't be read. That part may have an error, or data that has changed. */
export function explainUnreadable({ rpc }: Packet): string | undefined {
  if (hasDeepData(rpc)) return TOO_DEEP;
  if (rpc.error) return undefined;
  if (!isRecord(rpc.result)) return 'it has no result';
  const { content, structuredContent } = rpc.result;
  const parts: readonly unknown[] = [content ?? []].flat();
  if (!parts.every(isPart)) return MALFORMED;
  const isEmpty = parts.length === 0 && (structuredContent ?? null) === null;
  const hasOtherFields = Object.keys(rpc.result).some((name) => !RESULT_FIELDS.includes(name));
  return isEmpty && hasOtherFields ? MALFORMED : undefined;
}

/** Like {@link explainUnreadable}, for a reader that also looks for an error in the fields of a JSON text. */
export function explainUnparsable(answer: Packet): string | undefined {
  return explainUnreadable(answer) ?? explainTooDeep(answer);
}

function explainTooDeep(answer: Packet): string | undefined {
  return hasDeepData(answer.rpc) || isDeepJson(readContent(answer)) ? TOO_DEEP : undefined;
}

export function describeUnreadable(why: string): string {
  return `Mandate can't read the tool's answer, because ${why}.`;
}

function hasDeepData({ error, result }: Rpc): boolean {
  return isNestedTooDeeply([error?.data, result?.['structuredContent']]);
}

function isDeepJson(text: string): boolean {
  try {
    return isNestedTooDeeply(JSON.parse(text));
  } catch {
    return false;
  }
}

function isPart(part: unknown): boolean {
  return isRecord(part) && (typeof part['text'] === 'string' || (part['type'] ?? 'text') !== 'text');
}

/** Returns a result's text, or its structured content if it has no text. */
export function readContent(answer: Packet): string {
  return listPartTexts(answer.rpc.result?.['content']).join('\n') || JSON.stringify(readAnyStructured(answer) ?? {});
}

/** Returns whether a result's text and its structured content say the same. Many servers only wrap the text in a field. */
export function isSaidTwice(answer: Packet, structured: Json): boolean {
  const text = readContent(answer);
  const parsed = parseContent(text);
  if (isDeepStrictEqual(parsed, structured)) return true;
  const members = isRecord(structured) ? Object.values(structured) : [structured];
  if (members.length !== 1) return false;

  const [wrapped] = members;
  const parts = listPartTexts(answer.rpc.result?.['content']);
  const readings = [text, parsed, parts, parts.map((part) => parseContent(part) ?? part)];
  return readings.some((each) => isDeepStrictEqual(each, wrapped)) || areSameParts(wrapped, parts);
}

/** Some servers wrap the parts of their content, with empty fields added. */
function areSameParts(value: unknown, texts: readonly string[]): boolean {
  const isContent = Array.isArray(value) && value.every((part) => isRecord(part) && typeof part['type'] === 'string');
  return isContent && isDeepStrictEqual(listPartTexts(value), texts);
}

export function listPartTexts(content: unknown): string[] {
  return [content].flat().filter(isRecord).map(describePart);
}

function describePart(part: Readonly<Record<string, unknown>>): string {
  const { type, text, data, resource, uri } = part;
  const file = isRecord(resource) ? resource : {};
  const content = asText(text) ?? asText(file['text']);
  if (content !== undefined) return content;
  if (typeof uri === 'string') return describeLink(uri, part);
  // With the checksum, a recheck notices a replaced invoice, although the model can't read it.
  const bytes = asText(data) ?? asText(file['blob']);
  const checksum = bytes && `checksum ${createHash('sha256').update(bytes).digest('hex').slice(0, CHECKSUM_DIGITS)}`;
  const details = listTexts(file['uri'], file['mimeType'], checksum).join(', ');
  return `[${asText(type) ?? 'content'} that isn't text${details && `: ${details}`}]`;
}

/** Returns `Q3 report, q3.csv (file:///7f3a, text/csv): Sales by region`. */
function describeLink(uri: string, { title, name, mimeType, description }: Readonly<Record<string, unknown>>): string {
  const names = listTexts(title, name).filter((each) => each !== uri);
  const address = listTexts(uri, mimeType).join(', ');
  return listTexts(names.length === 0 ? address : `${names.join(', ')} (${address})`, description).join(': ');
}

function listTexts(...values: unknown[]): string[] {
  return [...new Set(values.flatMap((value) => asText(value) || []))];
}

export function readStructured(answer: Packet): JsonObject | undefined {
  const structured = readAnyStructured(answer);
  return isRecord(structured) ? structured : undefined;
}

/** Since the protocol of 2026, it can be any JSON value. */
export function readAnyStructured({ rpc, text }: Packet): Json | undefined {
  if (rpc.result?.['structuredContent'] === undefined || hasDeepData(rpc)) return undefined;
  return (parseExactly(text) as Rpc).result?.['structuredContent'] as Json;
}

/** Returns undefined if the text isn't JSON. */
export function parseContent(text: string): Json | undefined {
  try {
    return isNestedTooDeeply(JSON.parse(text)) ? undefined : (parseExactly(text) as Json);
  } catch {
    return undefined;
  }
}
