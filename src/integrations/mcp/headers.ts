import { isRecord } from '../../values/own-value.ts';
import { getStatedVersion, type Packet } from './message.ts';

const NAMED_BY: ReadonlyMap<unknown, string> = new Map([
  ['tools/call', 'name'],
  ['prompts/get', 'name'],
  ['resources/read', 'uri'],
  ['tasks/get', 'taskId'],
  ['tasks/update', 'taskId'],
  ['tasks/cancel', 'taskId'],
]);
const ENCODED = /^=\?base64\?((?:[a-z\d+/]{4})*(?:[a-z\d+/]{2}==|[a-z\d+/]{3}=)?)\?=$/i;

/** Returns the headers in which the protocol of 2026 repeats parts of a message. `schema` is that of a called tool. */
export function mirrorHeaders(packet: Packet, schema?: unknown): Record<string, string> {
  const { method = '', params } = packet.rpc;
  const version = getStatedVersion(packet);
  if (version === undefined) return {};
  const name = params?.[NAMED_BY.get(method) ?? ''];
  const values: (readonly [string, string])[] = [
    ['mcp-protocol-version', version],
    ['mcp-method', method],
    ...(typeof name === 'string' ? [['mcp-name', name] as const] : []),
    ...listMirrored(schema, params?.['arguments']),
  ];
  return Object.fromEntries(values.map(([header, value]) => [header, encode(value)]));
}

/** Returns the name of a header that is missing, or that says something else than the message. */
export function findHeaderMismatch(packet: Packet, headers: Headers, schema?: unknown): string | undefined {
  return Object.entries(mirrorHeaders(packet, schema)).find(
    ([name, value]) => !headers.has(name) || decode(headers.get(name) ?? '') !== decode(value),
  )?.[0];
}

function listMirrored(schema: unknown, value: unknown): [string, string][] {
  if (!isRecord(schema)) return [];
  const { 'x-mcp-header': name, properties } = schema;
  if (isRecord(properties) && isRecord(value))
    return Object.entries(properties).flatMap(([field, each]) => listMirrored(each, value[field]));
  const isPlain = typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
  return isPlain && typeof name === 'string' && /^[\w!#$%&'*+.^`|~-]+$/.test(name)
    ? [[`mcp-param-${name.toLowerCase()}`, String(value)]]
    : [];
}

function encode(value: string): string {
  const isSafe = /^[!-~](?:[ -~]*[!-~])?$/.test(value) && !(value.startsWith('=?base64?') && value.endsWith('?='));
  return isSafe ? value : `=?base64?${Buffer.from(value).toString('base64')}?=`;
}

function decode(value: string): string {
  const [, encoded] = ENCODED.exec(value) ?? [];
  return encoded === undefined ? value : Buffer.from(encoded, 'base64').toString();
}
