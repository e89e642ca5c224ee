import { isDeepStrictEqual } from 'node:util';
import type { CallToolResult, Tool } from '@modelcontextprotocol/server';
import { asText, isRecord } from '../../values/own-value.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import { RateLimitWait } from '../../lib/rate-limit-wait.ts';
import { readMarkedData } from '../../policy/read-diff/marked-data.ts';
import type { Served } from './catalog.ts';
import type { FetchFailure, FetchOutcome, FetchRequest } from './gate.ts';
import { parseExactly, parseMarked } from './json.ts';
import { isReadingTool, pickDefinition } from './judgement.ts';
import { TOO_LARGE, type NoAnswer } from './link.ts';
import { changePacket, copyEnvelope, createOwnRequest, type Packet, type Rpc } from './message.ts';
import { readError } from './error.ts';
import { needsInput } from './outcome.ts';
import { describeUnreadable, explainUnparsable, parseContent } from './tool-result.ts';
import { decodeTextBlobs } from './text-blobs.ts';

const MAX_RESULT_MB = 4;

/** Calls a reading tool for the rules, on the connection of a client's `call`. The client sees nothing of it. */
export async function fetchFact(
  { name, input, timeoutSeconds, accepted, allowsUnmarked = false }: FetchRequest,
  { upstream, catalog }: Served,
  call: Packet,
): Promise<FetchOutcome> {
  const found = await catalog.find(name, call);
  if (found === undefined) return { failure: 'unlisted' };
  if (!('name' in found)) return toFetchFailure(found, upstream);
  if (!isReadingTool(found) && !allowsUnmarked) return { failure: 'not reading' };
  const isSame = (tool: Tool): boolean => isDeepStrictEqual(pickDefinition(tool), pickDefinition(found));
  if (accepted?.some(isSame) === false) return { failure: 'not accepted' };

  const { inputSchema: schema } = found;
  const endMs = Date.now() + timeoutSeconds * 1_000;
  for (const breaks = new RateLimitWait(endMs); ;) {
    const request = createFetchRequest(name, input, schema, copyEnvelope(call.rpc.params?._meta));
    const leftSeconds = Math.max(Math.ceil((endMs - Date.now()) / 1_000), 1);
    const answer = await upstream.request(request, { timeoutSeconds: leftSeconds, schema, isHidden: true });
    const { retryAfterSeconds, status } = answer;
    if (await breaks.wait({ retryAfterSeconds, isRateLimit: status === 429 || undefined })) continue;
    if ('why' in answer) return toFetchFailure(answer, upstream);
    return readFetchAnswer(decodeTextBlobs(answer, upstream.redact), readError(answer.rpc));
  }
}

export function createFetchRequest(name: string, input: JsonObject, schema: unknown, envelope?: object): Packet {
  return changePacket(createOwnRequest('tools/call'), (rpc) => ({
    ...rpc,
    params: { ...envelope, name, arguments: restoreIntegers(input, schema) },
  }));
}

/** `error` is set if the answer counts as one. */
export function readFetchAnswer(answer: Packet, error: string | undefined): FetchOutcome {
  if (needsInput(answer)) return { failure: 'input' };
  if (error !== undefined || !isRecord(answer.rpc.result)) return { failure: 'error', detail: error?.slice(0, 500) };
  const megabytes = Buffer.byteLength(answer.text) / 1_024 / 1_024;
  if (megabytes > MAX_RESULT_MB) return toTooLarge(`${Math.ceil(megabytes * 10) / 10} MB`);
  const unreadable = explainUnparsable(answer);
  if (unreadable !== undefined) return { failure: 'error', detail: describeUnreadable(unreadable) };
  const value = readValue((parseExactly(answer.text) as Rpc).result as CallToolResult);
  return value === undefined ? { failure: 'no text' } : { value: unwrapMarkedRows(value) };
}

function toFetchFailure(failure: NoAnswer, upstream: Served['upstream']): FetchFailure {
  if (failure.needsInput) return { failure: 'input' };
  if (failure.why === TOO_LARGE.why) return toTooLarge(`over ${MAX_MESSAGE_BYTES / 1_024 / 1_024} MB`);
  const isFinal = failure.isFinal === true && failure.isTemporary !== true;
  return { failure: 'no answer', detail: upstream.explain(failure), isFinal };
}

function toTooLarge(size: string): FetchFailure {
  return { failure: 'too large', detail: `${size}, and the limit is ${MAX_RESULT_MB} MB` };
}

/** Rules read an integer above 2⁵³ as a text, but a tool that takes a number needs one. */
function restoreIntegers(input: JsonObject, inputSchema: unknown): object {
  const properties = isRecord(inputSchema) ? inputSchema['properties'] : undefined;
  const restore = (name: string, value: Json): unknown => {
    const schema = isRecord(properties) ? properties[name] : undefined;
    const isNumber = isRecord(schema) && (schema['type'] === 'integer' || schema['type'] === 'number');
    return isNumber && typeof value === 'string' && /^-?[1-9]\d{15,}$/.test(value) ? parseMarked(value) : value;
  };
  return Object.fromEntries(Object.entries(input).map(([name, value]) => [name, restore(name, value)]));
}

/** Returns the structured content of a result, or else the JSON in its text, or else that text. */
function readValue({ structuredContent, content }: CallToolResult): Json | undefined {
  const parts: readonly unknown[] = Array.isArray(content) ? content : [];
  const texts = parts.flatMap((part) => readText(part) ?? []);
  const text = texts.join('');
  const members = Object.values(structuredContent ?? {});
  // Many servers only wrap their text, as in `{"result": "…"}`.
  const isWrapper = members.length === 1 && members[0] === text;
  if (structuredContent !== undefined && structuredContent !== null && !isWrapper) {
    // Servers in Python wrap each value that is no object, such as a list.
    const isWrappedValue = members.length === 1 && Object.hasOwn(structuredContent, 'result');
    return (isWrappedValue ? members[0] : structuredContent) as Json;
  }
  // An image is no empty text, in which a rule would find nothing.
  if (texts.length === 0 && parts.length > 0) return undefined;
  try {
    // `parseExactly` needs valid JSON.
    JSON.parse(text);
  } catch {
    return text;
  }
  return parseExactly(text) as Json;
}

/** Supabase's server puts its rows into a text, which later releases wrap as `{"result": "…"}`. */
function unwrapMarkedRows(value: Json): Json {
  const text = isRecord(value) && Object.keys(value).length === 1 ? value['result'] : value;
  const data = typeof text === 'string' ? readMarkedData(text) : undefined;
  return (data === undefined ? undefined : parseContent(data)) ?? value;
}

/** Returns the text of a part of a result, or of the file that it embeds. */
function readText(part: unknown): string | undefined {
  if (!isRecord(part)) return undefined;
  return asText(isRecord(part['resource']) ? part['resource']['text'] : part['text']);
}
