import { randomUUID } from 'node:crypto';
import type { Readable } from 'node:stream';
import { createLineSplitter } from '../../files/line-splitter.ts';
import { findVariant } from '../../values/misspelled-argument.ts';
import { asText, isRecord } from '../../values/own-value.ts';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import { findDuplicateKey, rewriteJson } from './json.ts';

export type RpcFields = Readonly<Record<string, unknown>>;

export interface RpcError {
  readonly code: number;
  readonly message: string;
  readonly data?: unknown;
}

/** The fields of a JSON-RPC message that the relay reads. */
export interface Rpc {
  readonly id?: unknown;
  readonly method?: string;
  readonly params?: RpcFields & { readonly _meta?: RpcFields };
  readonly result?: RpcFields;
  readonly error?: RpcError;
}

/** A message. Its text is passed on, so that unknown fields and large numbers stay as they are. */
export interface Packet {
  readonly text: string;
  readonly rpc: Rpc;
  /** The HTTP status with which a remote server has refused a request. */
  readonly status?: number;
  readonly retryAfterSeconds?: number | undefined;
}

export type RpcAnswer = { readonly result: object } | { readonly error: RpcError };

export const CANCELLED = 'notifications/cancelled';
export const PROGRESS = 'notifications/progress';
export const META = 'io.modelcontextprotocol/';
export const UNSUPPORTED_VERSION = -32_022;
export const RPC_CODES = { parse: -32_700, request: -32_600, method: -32_601, params: -32_602, internal: -32_603 };

/** Returns undefined if the text is not a JSON object. */
export function parsePacket(text: string): Packet | undefined {
  try {
    const rpc: unknown = JSON.parse(text);
    if (!isRecord(rpc)) return undefined;
    // Some servers write this beside a result.
    if (rpc['error'] === null) Object.assign(rpc, { error: undefined });
    // Line breaks between tokens would end the message early on standard input.
    return { text: text.replaceAll(/[\r\n]/g, ' '), rpc };
  } catch {
    return undefined;
  }
}

/** Parses a client's message. Refuses one in which a server could find another call than Mandate does. */
export function admitPacket(text: string | undefined): Packet | { readonly refusal: Packet } {
  const packet = text === undefined ? undefined : parsePacket(text);
  const fault = packet && findAmbiguity(packet);
  if (packet !== undefined && fault === undefined) return packet;
  const why = fault ?? (text === undefined ? 'is larger than 64 MB' : 'is not one JSON object');
  const error = {
    code: packet ? RPC_CODES.request : RPC_CODES.parse,
    message: `The message ${why}. Nothing was executed.`,
  };
  return { refusal: packet && isRequest(packet) ? answerWith(packet, { error }) : createPacket({ id: null, error }) };
}

function findAmbiguity({ text, rpc }: Packet): string | undefined {
  const isCall = rpc.method === 'tools/call';
  const key =
    findDuplicateKey(text) ??
    findVariant(rpc, ['id', 'method', 'params', 'result']) ??
    (isCall ? findVariant(rpc.params ?? {}, ['name', 'arguments', 'inputResponses']) : undefined);
  if (key !== undefined) return `has the ambiguous key ${JSON.stringify(key.slice(0, 100))}`;
  if (rpc.method !== undefined && typeof rpc.method !== 'string') return 'has a method that is not a text';
  if (isCall && !['string', 'number'].includes(typeof rpc.id)) return 'calls a tool without an id';
  return isCall && typeof rpc.params?.['name'] !== 'string' ? 'calls a tool without a name' : undefined;
}

export function isRequest({ rpc }: Packet): boolean {
  return rpc.method !== undefined && rpc.id !== undefined;
}

/** Returns the version that a request of a protocol without sessions names. */
export function getStatedVersion({ rpc }: Packet): string | undefined {
  return asText(rpc.params?._meta?.[`${META}protocolVersion`]);
}

export function createPacket(fields: Rpc): Packet {
  return { text: JSON.stringify({ jsonrpc: '2.0', ...fields }), rpc: fields };
}

/** Returns a request of Mandate's own, whose id no client has. */
export function createOwnRequest(method: string, params: Rpc['params'] = {}): Packet {
  return createPacket({ id: createOwnId(), method, params });
}

export function createOwnId(): string {
  return `mandate-${randomUUID()}`;
}

/** Returns the parameters that the protocol of 2026 needs in each request, from the `_meta` of a client's one. */
export function copyEnvelope(meta: RpcFields = {}): NonNullable<Rpc['params']> {
  const fields = ['protocolVersion', 'clientInfo', 'clientCapabilities'].map((name) => META + name);
  const own = Object.entries(meta).filter(([name]) => fields.includes(name));
  return own.length === 0 ? {} : { _meta: Object.fromEntries(own) };
}

export function changePacket(packet: Packet, change: (rpc: Rpc) => object): Packet {
  const text = rewriteJson(packet.text, change);
  return { ...packet, text, rpc: JSON.parse(text) as Rpc };
}

/** Returns an answer of Mandate, in the protocol of the request. */
export function answerWith(request: Packet, answer: RpcAnswer): Packet {
  const isTyped = 'result' in answer && getStatedVersion(request) !== undefined;
  const fields = isTyped ? { result: { resultType: 'complete', ...answer.result } } : answer;
  return changePacket(request, ({ id }) => ({ jsonrpc: '2.0', id, ...fields }));
}

export function failWith(request: Packet, message: string): Packet {
  return answerWith(request, { error: { code: RPC_CODES.internal, message } });
}

/** Passes on each complete line that is not empty, and undefined for one that is too long. */
export function onEachLine(
  stream: Readable,
  onLine: (line: string | undefined) => void,
  maxBytes = MAX_MESSAGE_BYTES,
): void {
  const splitter = createLineSplitter(maxBytes);
  stream.on('data', (chunk: Buffer) => {
    for (const { bytes, tooLong } of splitter.push(chunk)) {
      const line = tooLong ? undefined : bytes.toString().trimEnd();
      if (line !== '') onLine(line);
    }
  });
}
