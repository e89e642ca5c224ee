import type { Edits } from '../../contract/approval/terms.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { coversPath, readAtPath } from '../../contract/value-path.ts';
import { isRecord } from '../../values/own-value.ts';
import { quoteEach } from '../../values/plain-text.ts';
import { redactSecretsIn } from '../../values/secrets.ts';

/** The names that lead from a payload to one of its values. A name may itself contain dots. */
export type EditPath = readonly string[];

type Problem = { readonly problem: string };

/** Finds the value that a name such as `fields.stage` refers to. The last part of the name may be a new field. */
export function resolveEditPath(payload: JsonObject, name: string): { readonly path: EditPath } | Problem {
  const [path, other] = listPossiblePaths(payload, name);
  const quoted = JSON.stringify(name);
  if (path === undefined) return { problem: `${quoted} doesn't exist, and there's no record to add it to` };
  if (other === undefined) return { path };
  return { problem: `${quoted} is ambiguous: it could mean ${JSON.stringify(path)} or ${JSON.stringify(other)}` };
}

/** Returns undefined if the name is ambiguous, or has no value. */
export function readNamedValue(payload: JsonObject, name: string): Json | undefined {
  const found = resolveEditPath(payload, name);
  return 'path' in found ? readAtPath(payload, found.path) : undefined;
}

export function isWithinPath(path: EditPath, outer: EditPath): boolean {
  return outer.every((name, index) => path[index] === name);
}

/** Returns whether a name is editable itself, or refers to a part of an editable value. */
export function isEditableName(payload: JsonObject, name: string, editable: readonly string[]): boolean {
  if (editable.includes(name)) return true;
  const found = resolveEditPath(payload, name);
  // `expandEdits` refuses it, and names the real cause.
  if ('problem' in found) return coversPath(editable, name);
  return editable.some((each) => {
    const outer = resolveEditPath(payload, each);
    return 'path' in outer && isWithinPath(found.path, outer.path);
  });
}

/** Turns edits by path into new top-level values, which is the form that clients merge and that the ledger replays. */
export function expandEdits(payload: JsonObject, edits: Edits): { readonly expanded: Edits } | Problem {
  const paths = new Map<string, EditPath>();
  for (const name of Object.keys(edits)) {
    const found = resolveEditPath(payload, name);
    if ('problem' in found) return found;
    paths.set(name, found.path);
  }
  const overlap = findOverlap(paths);
  if (overlap !== undefined) return overlap;

  const changed = new Set([...paths.values()].map(([first]) => first));
  // One copy for all edits, because a signal can contain thousands.
  const expanded = structuredClone(Object.fromEntries(Object.entries(payload).filter(([name]) => changed.has(name))));
  for (const [name, path] of paths) {
    // An assignment wouldn't create a field named `__proto__`.
    const field = { value: edits[name], enumerable: true, writable: true, configurable: true };
    Object.defineProperty(readAtPath(expanded, path.slice(0, -1)), path.at(-1) ?? '', field);
  }
  return { expanded };
}

/** Like `expandEdits`, but refuses a name that isn't editable or doesn't exist. */
export function expandPermittedEdits(
  payload: JsonObject,
  editable: readonly string[],
  edits: Edits,
): ReturnType<typeof expandEdits> {
  const fixed = Object.keys(edits).filter((field) => !isEditableName(payload, field, editable));
  if (fixed.length > 0)
    return { problem: `${quoteEach(fixed)} cannot be edited; editable fields: ${quoteEach(editable) || 'none'}` };
  const result = expandEdits(payload, edits);
  if ('problem' in result) return result;
  // A misspelt path would approve the old value, next to a stray field.
  const added = Object.keys(edits).find(
    (name) => !editable.includes(name) && readNamedValue(payload, name) === undefined,
  );
  if (added === undefined) return result;
  return { problem: `${JSON.stringify(added)} doesn't exist; to add a field, edit the whole record` };
}

/** Returns invalid edits unchanged, and leaves their refusal to `applyDecision`. */
export function tryExpandEdits(payload: JsonObject, edits: Edits): Edits {
  const result = expandEdits(payload, edits);
  return 'expanded' in result ? result.expanded : edits;
}

/** The ledger hides everything inside `credentials`, but wouldn't recognize the name `credentials.user`. */
export function redactEditsByPath(payload: JsonObject, edits: Edits): Edits {
  const redactUnder = (value: Json, name: string): Json => Object.values(redactSecretsIn({ [name]: value }))[0] ?? null;
  const entries = Object.entries(edits).map(([name, value]) => {
    const found = resolveEditPath(payload, name);
    const parents = 'path' in found ? found.path.slice(0, -1) : [];
    return [name, parents.reduce(redactUnder, value)] as const;
  });
  return Object.fromEntries(entries);
}

function findOverlap(paths: ReadonlyMap<string, EditPath>): Problem | undefined {
  for (const [name, path] of paths) {
    const parents = path.slice(1).map((_, index) => path.slice(0, index + 1).join('.'));
    const outer = parents.find((parent) => paths.has(parent));
    if (outer !== undefined)
      return { problem: `${JSON.stringify(outer)} and ${JSON.stringify(name)} overlap, so edit only one of them` };
  }
  return undefined;
}

function listPossiblePaths(within: Json, name: string): EditPath[] {
  if (typeof within !== 'object' || within === null) return [];
  if (isRecord(within) && !name.includes('.')) return [[name]];
  return Object.entries(within).flatMap(([first, value]) => {
    if (first === name) return [[name]];
    if (!name.startsWith(`${first}.`)) return [];
    return listPossiblePaths(value, name.slice(first.length + 1)).map((rest) => [first, ...rest]);
  });
}
