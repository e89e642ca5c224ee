import type { ToolCall } from '../../../src/contract/call/call.ts';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { isSame, type Action } from './actions.ts';
import { hasOnlyRemarks, isRecord } from './remarks.ts';
import type { Ruling } from './verdicts.ts';

// An approval is for what the approver saw: the facts under `show`, or each fact if the call has no arguments.

/** Returns the paths of the facts that have changed since an action was judged, as far as they count. */
export function listChangedFacts(action: Action, call: ToolCall, { show = [] }: Ruling): string[] {
  const isAsked = action.status === 'waiting' || action.approvedAt !== undefined;
  if (!isAsked && call.dueId === undefined) return [];
  return compareFacts(action.context ?? {}, call, [...(action.show ?? []), ...show]);
}

/** Returns the paths at which a call's facts differ from earlier ones, as far as they count. */
export function compareFacts(before: JsonObject, call: ToolCall, show: readonly string[]): string[] {
  const after = call.context ?? {};
  const paths = show.flatMap((path) => /^context\.(.+)/.exec(path)?.[1] ?? []);
  const changed = paths.flatMap((path) => compare(path, readFact(before, path), readFact(after, path)));
  if (paths.length > 0) return [...new Set(changed)];
  return hasOnlyRemarks(call) ? compare('', before, after) : [];
}

function readFact(facts: JsonObject, path: string): Json | undefined {
  let value: Json | undefined = facts;
  for (const name of path.split('.')) value = typeof value === 'object' ? (value as JsonObject)?.[name] : undefined;
  return value;
}

function compare(path: string, before: Json | undefined, after: Json | undefined): string[] {
  if (!isRecord(before) || !isRecord(after)) return isSame(before ?? null, after ?? null) ? [] : [path];
  const names = Object.keys({ ...before, ...after });
  return names.flatMap((name) => compare(path === '' ? name : `${path}.${name}`, before[name], after[name]));
}
