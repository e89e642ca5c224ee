import { createHash } from 'node:crypto';
import { canonicalize } from '../../contract/canonical.ts';
import type { Json } from '../../contract/json.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import { redactKnownSecrets } from '../../values/secrets.ts';

/** Converts a schema's output to JSON, without the given secrets. */
export function toStoredValue(value: unknown, secrets: readonly string[] = []): Json {
  function convert(this: Record<string, unknown>, name: string, member: unknown): unknown {
    // `member` has been through `toJSON`, which lists each byte of a Buffer.
    const original = this[name];
    if (ArrayBuffer.isView(original)) return describeBytes(original);
    if (typeof member === 'string') return redactKnownSecrets(member, secrets).toWellFormed();
    if (typeof member === 'bigint' || member instanceof RegExp) return String(member);
    if (typeof member === 'number' && !Number.isFinite(member)) return String(member);
    if (member instanceof Map) return Object.fromEntries(member);
    return isRecord(member) && Symbol.iterator in member ? [...(member as Iterable<unknown>)] : member;
  }
  try {
    return JSON.parse(JSON.stringify(value, convert)) as Json;
  } catch {
    // Such as an API client, which refers to itself.
    return `(${typeof value})`;
  }
}

function describeBytes({ buffer, byteOffset, byteLength }: ArrayBufferView): string {
  const hash = createHash('sha256').update(new Uint8Array(buffer, byteOffset, byteLength));
  return `${byteLength} bytes (sha256:${hash.digest('hex')})`;
}

/** Returns a copy of a schema's output with the stored values, wherever they can have the output's type. */
export function restoreValue(parsed: unknown, stored: Json | undefined): unknown {
  if (stored === undefined) return parsed;
  if (isRecord(stored) && Array.isArray(parsed))
    return parsed.map((entry, index) => restoreValue(entry, stored[index]));
  if (canonicalize(toStoredValue(parsed)) === canonicalize(stored)) return parsed;
  if (isRecord(stored) && isRecord(parsed)) {
    const members = Object.entries(parsed).map(
      ([name, value]) => [name, restoreValue(value, ownValue(stored, name))] as const,
    );
    // A copy of an instance would lack its private fields.
    if (members.every(([name, value]) => value === parsed[name])) return parsed;
    return Object.setPrototypeOf(Object.fromEntries(members), Object.getPrototypeOf(parsed) as object | null);
  }
  if (Array.isArray(stored))
    return Array.isArray(parsed) ? stored.map((entry, index) => restoreValue(parsed[index], entry)) : parsed;
  if (typeof stored === 'string' && parsed instanceof Date) return new Date(stored);
  if (typeof stored === 'string' && typeof parsed === 'bigint' && /^-?\d+$/.test(stored)) return BigInt(stored);
  const isSameType = typeof parsed === typeof stored || parsed === undefined || parsed === null || stored === null;
  return isSameType ? structuredClone(stored) : parsed;
}
