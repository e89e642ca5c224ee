import { listSteps, parseWithSchema, type Validation } from '../schema.ts';
import { isPlainObject, toText, tryTo } from '../values.ts';

/** What a tool's schema makes of stored arguments. */
export interface Reparsed {
  readonly value?: unknown;
  /** Why the schema refuses them. A schema with a transform may refuse its own output. */
  readonly problem?: string;
  /** Changes if the schema treats these arguments differently. Missing without a schema. */
  readonly digest?: string;
}

export async function reparse(given: unknown, json: unknown): Promise<Reparsed> {
  if (given === undefined) return { value: json };
  const { value, issues } = await parseWithSchema(given, json).catch((error: unknown): Validation => ({
    issues: [{ message: toText(error) }],
  }));
  if (issues === undefined) return { value, digest: await digestOf({ value }) };
  // The messages can change with the version of the schema's library.
  const paths = issues.map((issue) => listSteps(issue).join('.'));
  const problem = issues.map(({ message }, at) => (paths[at] ? `${paths[at]}: ${message}` : message)).join('; ');
  return { problem, digest: await digestOf({ refused: [...paths].sort() }) };
}

async function digestOf(value: unknown): Promise<string> {
  const text = tryTo(() => JSON.stringify(value, sortMembers)) ?? '';
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text));
  return btoa(String.fromCharCode(...new Uint8Array(hash, 0, 12)));
}

/** Mandate does not keep the order of members. */
function sortMembers(_name: string, value: unknown): unknown {
  if (!isPlainObject(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)));
}
