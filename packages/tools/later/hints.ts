import { toArguments } from '../arguments.ts';
import { invalid } from '../errors.ts';
import { field, isObject, isPlainObject, type Fields } from '../values.ts';
import { reparse, type Reparsed } from './reparse.ts';
import type { ContextMembers } from './run-context.ts';

// Mandate stores the JSON of the parsed arguments. Parsing that again restores a URL, but would turn euros into cents
// twice. Only the first call has the original to compare with, so it finds the way back, and stores it as hints.

export interface Hints {
  /** The model's name for the tool, whose restrictions apply again. */
  readonly alias?: unknown;
  /** Set if the input is no object, and is stored as the member `input`. */
  readonly isWrapped?: true;
  /** Set if the schema restores the types. */
  readonly isParsed?: true;
  /** Otherwise, the paths of the texts that were dates. */
  readonly dates?: readonly Path[];
  /** The digest of what the schema made of the stored arguments. Another digest means that the schema has changed. */
  readonly schemaDigest?: string | undefined;
  readonly contextMembers?: ContextMembers | undefined;
}

type Path = readonly string[];

// The server's limit is 2,000 bytes, and the other hints need room.
const MAX_DATES_BYTES = 1_000;

/** Returns how to rebuild the arguments of a call from `stored`. Refuses a call for which there is no way. */
export async function findHints(
  call: { tool: string; input: unknown; schema?: unknown },
  stored: Fields,
  alias: unknown,
): Promise<Hints> {
  const { tool, input, schema } = call;
  const isWrapped = toArguments(input) !== input;
  const json = isWrapped ? stored['input'] : stored;
  const reparsed = await reparse(schema, json);
  const hints = { alias, schemaDigest: reparsed.digest, ...(isWrapped && { isWrapped }) };

  const dates = listDates(input, []);
  const hasRoom = new TextEncoder().encode(JSON.stringify(dates)).length <= MAX_DATES_BYTES;
  if (hasRoom && isSame(reviveDates(json, dates), input)) return { ...hints, ...(dates.length > 0 && { dates }) };
  if (reparsed.problem === undefined && isSame(reparsed.value, input)) return { ...hints, isParsed: true };
  const advice = 'Tell the user to let the tool take JSON values, and convert them itself.';
  throw invalid(`${tool} cannot use later, because the types of its arguments cannot be restored from JSON. ${advice}`);
}

/** Returns the arguments as the tool got them at the first call. Throws if its schema no longer fits them. */
export async function rebuildInput(schema: unknown, stored: Fields, hints: Hints): Promise<unknown> {
  const json = hints.isWrapped === true ? stored['input'] : stored;
  const reparsed = await reparse(schema, json);
  if (!fits(reparsed, json, hints)) {
    const problem = reparsed.problem === undefined ? '' : ` (${reparsed.problem})`;
    const advice = 'Pass a tool with the earlier schema to runApproved, or let the approval expire.';
    throw new Error(`the schema of the tool has changed since the call was made${problem}. ${advice}`);
  }
  return hints.isParsed === true ? reparsed.value : reviveDates(json, hints.dates ?? []);
}

function fits({ digest, problem, value }: Reparsed, json: unknown, { schemaDigest }: Hints): boolean {
  if (schemaDigest !== undefined) return digest === schemaDigest;
  // The first call had no schema, or came from another client.
  return problem === undefined && isSame(value, json);
}

function listDates(value: unknown, path: Path): Path[] {
  if (value instanceof Date) return [path];
  if (!Array.isArray(value) && !isPlainObject(value)) return [];
  return Object.entries(value).flatMap(([name, each]) => listDates(each, [...path, name]));
}

function reviveDates(json: unknown, dates: readonly Path[]): unknown {
  const root = { value: structuredClone(json) };
  for (const path of dates) {
    const steps = ['value', ...path];
    const name = steps.pop() ?? '';
    const owner = steps.reduce<unknown>((each, step) => field(each, step), root);
    if (isObject(owner) && typeof owner[name] === 'string') owner[name] = new Date(owner[name]);
  }
  return root.value;
}

/** Compares values and types. A member that is undefined counts as missing. */
function isSame(one: unknown, other: unknown): boolean {
  if (!isObject(one) || !isObject(other)) return one === other;
  const arePlain = isPlainObject(one) && isPlainObject(other);
  const areLists = Array.isArray(one) && Array.isArray(other);
  if (!arePlain && !areLists && one.constructor !== other.constructor) return false;
  if (typeof one['toJSON'] === 'function') return JSON.stringify(one) === JSON.stringify(other);
  const names = new Set([...Object.keys(one), ...Object.keys(other)]);
  return [...names].every((name) => isSame(one[name], other[name]));
}
