import { canonicalize } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { Pipeline } from '../../contract/run/pipeline.ts';
import { isRecord, ownValue } from '../../values/own-value.ts';
import type { RunRecord } from './record.ts';
import { toComparablePipeline } from './same-start.ts';
import { evaluateVariables } from './variables.ts';

// The ledger records them.
const MAX_CHANGES = 50;

/** Lists the fields in which two versions of a pipeline differ, such as `stages.pay.agent.objective`. */
export function listPipelineChanges(earlier: Pipeline, current: Pipeline): string[] {
  const changes = listChanges(normalize(earlier), normalize(current), []);
  return changes.slice(0, MAX_CHANGES).map((path) => path.join('.'));
}

/** Returns the name of the first stage before `from` that isn't as it was in the earlier run. */
export function findChangedStage(earlier: RunRecord, current: Pipeline, from: string): string | undefined {
  const ran = normalize(earlier.request.pipeline)['stages'] as Json[];
  const written = normalize(current)['stages'] as Json[];
  const variables = listChangedVariables(earlier, current);
  const first = current.stages.findIndex(({ name }) => name === from);
  const before = current.stages.slice(0, Math.max(first, 0));
  const changed = before.find((_, index) => {
    const text = canonicalize(written[index] ?? null);
    return text !== canonicalize(ran[index] ?? null) || variables.some((name) => mentionsVariable(text, name));
  });
  if (changed !== undefined) return changed.name;
  // A stage that was removed from before `from` leaves it in an earlier place.
  const { stages } = earlier.request.pipeline;
  return first !== -1 && stages.findIndex(({ name }) => name === from) > first ? stages[first]?.name : undefined;
}

/** Compares values, because one variable may be computed from another. */
function listChangedVariables({ runId, request, variables }: RunRecord, current: Pipeline): string[] {
  const evaluated = evaluateVariables(current, request.inputs, { id: runId, requester: request.requester }).variables;
  return Object.keys(variables).filter((name) => !isSameValue(variables[name], ownValue(evaluated, name)));
}

/** Finds `variables.NAME` and `variables["NAME"]`, in templates and expressions. */
function mentionsVariable(text: string, name: string): boolean {
  const escaped = name.replaceAll(/\W/g, '\\$&');
  return new RegExp(`variables\\W+${escaped}(?!\\w)`).test(text);
}

/** Parsing adds the defaults that a pipeline of an earlier version lacks. */
function normalize(pipeline: Pipeline): JsonObject {
  return toComparablePipeline(Pipeline.safeParse(pipeline).data ?? pipeline);
}

function listChanges(earlier: Json | undefined, current: Json | undefined, path: readonly string[]): string[][] {
  if (isSameValue(earlier, current)) return [];
  const [before, after] = [toMembers(earlier), toMembers(current)];
  if (before === undefined || after === undefined) return [[...path]];
  const names = Object.keys({ ...before, ...after });
  const inner = names.flatMap((name) => listChanges(ownValue(before, name), ownValue(after, name), [...path, name]));
  // Only the order of a list has changed.
  return inner.length === 0 ? [[...path]] : inner;
}

/** Stages and checks are known by their names, and actions by their kinds. Other lists count as one value. */
function toMembers(value: Json | undefined): JsonObject | undefined {
  if (!Array.isArray(value)) return isRecord(value) ? value : undefined;
  const named = value.flatMap((entry) => {
    const name = isRecord(entry) ? (entry['name'] ?? entry['kind']) : undefined;
    return typeof name === 'string' ? [[name, entry] as const] : [];
  });
  return named.length === value.length ? Object.fromEntries(named) : undefined;
}

function isSameValue(one: Json | undefined, other: Json | undefined): boolean {
  return one === undefined || other === undefined ? one === other : canonicalize(one) === canonicalize(other);
}
