import type { FactChange } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import type { Warning } from '../../contract/warning.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import { truncate } from '../../contract/text.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { readAtPath } from '../../contract/value-path.ts';

// An approval is for what the approver saw. `cancel_flight()` takes its flight from the state of the chat, so only its
// facts say which flight was approved.

const MAX_NAMED = 5;
const MAX_PATH_LENGTH = 80;

/** Compares the facts at these paths, such as `order.total`, or each fact. */
export function compareFacts(before: JsonObject, after: JsonObject, paths: readonly string[] | 'all'): FactChange[] {
  if (paths === 'all') return compareValues('', before, after);
  const outermost = paths.filter((path) => !paths.some((other) => path.startsWith(`${other}.`)));
  return outermost.flatMap((path) => {
    const names = path.split('.');
    return compareValues(path, readAtPath(before, names), readAtPath(after, names));
  });
}

function compareValues(path: string, before: Json | undefined, after: Json | undefined): FactChange[] {
  if (isRecord(before) && isRecord(after)) {
    const names = [...new Set([...Object.keys(before), ...Object.keys(after)])];
    const prefix = path === '' ? '' : `${path}.`;
    return names.flatMap((name) => compareValues(prefix + name, ownValue(before, name), ownValue(after, name)));
  }
  if (digestOf(before ?? null) === digestOf(after ?? null)) return [];
  return [{ path, ...omitUndefined({ before, after }) }];
}

/** Names the changed facts without their values, because notifications and the ledger get this text. */
export function warnOfChanges(changes: readonly FactChange[]): Warning {
  const text = `These facts have changed since this call was first judged: ${listChangedPaths(changes)}.`;
  return { code: 'facts_changed', text, ...selectPaths(changes) };
}

/** Returns advice if a fact has changed twice in a row, as the time does, so that no approval could ever be used. */
export function adviseOnChanges(changes: readonly FactChange[], earlier: readonly FactChange[]): string | undefined {
  const again = changes.filter(({ path }) => earlier.some((each) => each.path === path));
  if (again.length === 0) return undefined;
  return `The call asks each time that ${listChangedPaths(again)} changes. If that always changes, name only the lasting facts under "show" in the rules, or remove it from "context".`;
}

export function listChangedPaths(changes: readonly FactChange[]): string {
  const { paths, more } = selectPaths(changes);
  return paths.join(', ') + (more > 0 ? ` and ${more} more` : '');
}

function selectPaths(changes: readonly FactChange[]): { readonly paths: string[]; readonly more: number } {
  const paths = changes.slice(0, MAX_NAMED).map(({ path }) => escapeControls(truncate(path, MAX_PATH_LENGTH)));
  return { paths, more: changes.length - paths.length };
}
