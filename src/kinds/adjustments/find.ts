import { digestOf } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import type { Json } from '../../contract/json.ts';
import { nestAddedValues, type ActionValues, type AddedValue } from '../../policy/dispatch/adjustments.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import { REDACTED, redactSecretsIn } from '../../values/secrets.ts';
import type { ReadResult, ValuesParser } from '../read-with.ts';
import { toStoredValue } from './stored-value.ts';

export function readAdjustments(parse: ValuesParser, given: ActionValues): ReadResult<Adjustments> {
  const parsed = parse(given);
  return parsed.ok ? { ok: true, value: findAdjustments(given, parsed.value) } : parsed;
}

/** Compares an action with its schemas' output. A single value that a schema only converts is no adjustment. */
export function findAdjustments({ target, payload }: ActionValues, output: unknown): Adjustments {
  const values = { target, payload };
  const added: AddedValue[] = [];
  const dropped: string[][] = [];
  let secrets: string[] | undefined;

  function compare(given: Json | undefined, parsed: unknown, path: string[]): void {
    if (given === parsed || typeof parsed === 'function') return;
    if (parsed === undefined) {
      dropped.push(path);
    } else if (Array.isArray(given) && Array.isArray(parsed) && given.length === parsed.length) {
      for (const [index, entry] of given.entries()) compare(entry, parsed[index], [...path, String(index)]);
    } else if (isRecord(given) && hasFields(parsed)) {
      for (const name of Object.keys({ ...given, ...parsed }).toSorted())
        compare(ownValue(given, name), readField(parsed, name), [...path, name]);
    } else if (given === undefined || typeof given === 'object' || Array.isArray(parsed) || hasFields(parsed)) {
      // A value with a new shape may have defaults anywhere, so all of it counts as added.
      secrets ??= listRedactedValues(values, redactSecretsIn(values));
      added.push({ path, value: toStoredValue(parsed, secrets) });
    }
  }

  compare(values, output, []);
  if (added.length === 0) return { added: {}, dropped };
  return { added: nestAddedValues(added), dropped, outputDigest: digestOf(toStoredValue(output)) };
}

/** False for objects such as a Date, a URL or a Map. */
function hasFields(value: unknown): value is Readonly<Record<string, unknown>> {
  return isRecord(value) && typeof value['toJSON'] !== 'function' && !(Symbol.iterator in value);
}

/** Includes the getters of a class. */
function readField(record: Readonly<Record<string, unknown>>, name: string): unknown {
  return name in Object.prototype ? ownValue(record, name) : record[name];
}

/** A transform can copy a `password` to a field whose name doesn't give it away. */
export function listRedactedValues(given: unknown, redacted: unknown): string[] {
  if (typeof given === 'string') return given !== '' && redacted === REDACTED ? [given] : [];
  if (typeof given !== 'object' || given === null) return [];
  const redactedMembers = Object.values(redacted ?? {});
  return Object.values(given).flatMap((member, index) => listRedactedValues(member, redactedMembers[index]));
}
