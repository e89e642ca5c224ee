import type { Json, JsonObject } from '../../contract/json.ts';
import { isRecord } from '../../values/own-value.ts';
import { isNestedTooDeeply } from '../../values/recordable-json.ts';
import { parseExactly } from './json.ts';
import type { Packet, Rpc } from './message.ts';

/** Returns a result's text, or its structured content if it has no text. */
export function readContent(answer: Packet): string {
  return listTexts(answer.rpc.result?.['content']).join('\n') || JSON.stringify(readStructured(answer) ?? {});
}

/** Returns a text for each part of a result's content. */
export function listTexts(content: unknown): string[] {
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
