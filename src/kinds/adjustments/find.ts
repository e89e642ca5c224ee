import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { Json } from '../../contract/json.ts';
import { nestAddedValues, type ActionValues, type AddedValue } from '../../policy/dispatch/adjustments.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import type { ReadResult, ValuesParser } from '../read-with.ts';

export function readAdjustments(parse: ValuesParser, given: ActionValues): ReadResult<Adjustments> {
  const parsed = parse(given);
  return parsed.ok ? { ok: true, value: findAdjustments(given, parsed.value) } : parsed;
}

/** Compares an action with its schemas' output. A value that a schema only converts is no adjustment. */
export function findAdjustments({ target, payload }: ActionValues, output: unknown): Adjustments {
  const added: AddedValue[] = [];
  const dropped: string[][] = [];

  function compare(given: Json | undefined, parsed: unknown, path: string[]): void {
    if (given === parsed || typeof parsed === 'function') return;
    if (parsed === undefined) {
      dropped.push(path);
    } else if (given === undefined || given === null) {
      added.push({ path, value: toStoredValue(parsed) });
    } else if (Array.isArray(given) && Array.isArray(parsed)) {
      // Once entries are missing or new, nothing says which ones correspond.
      if (given.length !== parsed.length) added.push({ path, value: toStoredValue(parsed) });
      else for (const [index, entry] of given.entries()) compare(entry, parsed[index], [...path, String(index)]);
    } else if (isRecord(given) && isRecord(parsed)) {
      // A class may keep the given values in private fields.
      const names = Object.keys(isPlainObject(parsed) ? { ...given, ...parsed } : parsed);
      for (const name of names.toSorted()) compare(ownValue(given, name), ownValue(parsed, name), [...path, name]);
    }
  }

  compare({ target, payload }, output, []);
  return { added: nestAddedValues(added), dropped };
}

function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  // Jest runs modules in another realm, which has its own Object.prototype.
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Converts a schema's output to JSON. */
export function toStoredValue(value: unknown): Json {
  try {
    return JSON.parse(JSON.stringify(value, (_name, each: unknown) => toJsonMember(each))) as Json;
  } catch {
    // Such as an API client, which refers to itself.
    return `(${typeof value})`;
  }
}

function toJsonMember(value: unknown): unknown {
  if (typeof value === 'string') return value.toWellFormed();
  if (typeof value === 'bigint' || value instanceof RegExp) return String(value);
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value);
  return value instanceof Set || value instanceof Map ? [...value] : value;
}
