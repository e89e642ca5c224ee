import type { Json } from './json.ts';

/** Looks up users' text in a plain object, where names such as `constructor` would find inherited members. */
export function ownValue<Value>(record: Readonly<Partial<Record<string, Value>>>, name: string): Value | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined;
}

/** Returns whether a value is an object other than an array. */
export function isRecord(value: Json | undefined): value is { [name: string]: Json };
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>>;
export function isRecord(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function asText(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}
