import { isDeepStrictEqual } from 'node:util';
import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord } from '../../values/own-value.ts';
import { isNestedTooDeeply } from '../../values/recordable-json.ts';
import { parseExactly } from './json.ts';
import type { Packet, Rpc } from './message.ts';

/** Returns a result's text, or its structured content if it has no text. */
export function readContent(answer: Packet): string {
  return listPartTexts(answer.rpc.result?.['content']).join('\n') || JSON.stringify(readStructured(answer) ?? {});
}

/** Returns whether a result's text and its structured content say the same. Many servers only wrap the text in a field. */
export function isSaidTwice(answer: Packet, structured: JsonObject): boolean {
  const text = readContent(answer);
  const parsed = parseContent(text);
  if (isDeepStrictEqual(parsed, structured)) return true;
  const members = Object.values(structured);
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

function describePart({ type, text, resource, uri }: Readonly<Record<string, unknown>>): string {
  const found = [text, isRecord(resource) && resource['text'], uri].find((each) => typeof each === 'string');
  return found ?? `[${typeof type === 'string' ? type : 'content'} that isn't text]`;
}

export function readStructured({ rpc, text }: Packet): JsonObject | undefined {
  if (!isRecord(rpc.result?.['structuredContent']) || isNestedTooDeeply(rpc.result)) return undefined;
  return (parseExactly(text) as Rpc).result?.['structuredContent'] as JsonObject;
}

/** Returns undefined if the text isn't JSON. */
export function parseContent(text: string): Json | undefined {
  try {
    return isNestedTooDeeply(JSON.parse(text)) ? undefined : (parseExactly(text) as Json);
  } catch {
    return undefined;
  }
}
