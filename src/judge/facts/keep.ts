import { isRecord } from '../../values/own-value.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import type { FactPath } from '../rule-line.ts';

/** A part of the facts that the rules need. */
export interface Need {
  readonly path: FactPath;
  /** Set if only `has` tests the path, so that the members of an object there are not needed. */
  readonly isTest?: true;
}

/** Returns the needed parts of fetched facts. A server's answer may have far more, such as a customer's address. */
export function keepNeeded(facts: JsonObject, needs: readonly Need[]): JsonObject {
  return keepParts(facts, needs) as JsonObject;
}

function keepParts(value: Json, needs: readonly Need[]): Json {
  const whole = needs.filter(({ path }) => path.length === 0);
  if (whole.some(({ isTest }) => isTest !== true || !isRecord(value))) return value;
  // The text "not found" has no `total`. It stays a text, so that `has` fails for it instead of being false.
  if (typeof value === 'string') return '';
  if (typeof value !== 'object' || value === null) return value;

  const keepMember = (name: string, member: Json): Json | undefined => {
    const inner = needs.filter(({ path }) => path[0] === name).map((need) => ({ ...need, path: need.path.slice(1) }));
    return inner.length === 0 ? undefined : keepParts(member, inner);
  };
  if (Array.isArray(value)) return value.map((item, index) => keepMember(String(index), item) ?? null);
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, member]) => {
      const kept = keepMember(name, member);
      return kept === undefined ? [] : [[name, kept]];
    }),
  );
}
