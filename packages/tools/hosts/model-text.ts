import type { DoneCall } from '../later/runner.ts';
import { evaluate, field, isObject, type Fields } from '../values.ts';
import { convertResult } from './ai-sdk-output.ts';

// Turns results into the text that a model reads, for the message of an outcome.

const BINARY = '[binary data]';
const MEDIA_TYPE = /^(?:Buffer$|image|audio|video|file|media)/;
const DATA_URL = /^data:[^,]{0,200};base64,/;

/** Returns a string as it is, and any other value as JSON. */
export function showValue(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined;
  const shown = omitBinary('', value);
  return typeof shown === 'string' ? shown : JSON.stringify(value, omitBinary);
}

function omitBinary(_name: string, value: unknown): unknown {
  if (typeof value === 'string') return DATA_URL.test(value) ? BINARY : value;
  if (!isObject(value)) return value;
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return BINARY;
  const { type, data, blob, mimeType } = value;
  const isMedia = typeof type === 'string' && MEDIA_TYPE.test(type) && data !== undefined;
  const isResource = typeof blob === 'string' && mimeType !== undefined;
  return isMedia || isResource ? BINARY : value;
}

/** Returns the text of a list of content parts, without its images and files. */
export function showParts(parts: readonly unknown[]): string {
  const texts = parts.filter((part) => field(part, 'type') === 'text').map((part) => field(part, 'text'));
  return texts.filter((text) => typeof text === 'string').join('\n');
}

export async function showAiSdkResult(tool: Fields, done: DoneCall): Promise<string | undefined> {
  if (tool['toModelOutput'] === undefined) return showValue(done.result);
  return showModelOutput(await convertResult(tool['toModelOutput'], done));
}

/** The tool's `execute` has already applied its `outputSchema`. */
export async function showMastraResult(tool: Fields, { result }: DoneCall): Promise<string | undefined> {
  if (tool['toModelOutput'] === undefined || result === undefined || result === null) return showValue(result);
  return showModelOutput(await evaluate(tool['toModelOutput'], result));
}

function showModelOutput(output: unknown): string | undefined {
  const value = field(output, 'value');
  if (field(output, 'type') === 'content' && Array.isArray(value)) return showParts(value);
  return showValue(field(output, 'type') === undefined ? output : value);
}
