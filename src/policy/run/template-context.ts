import { isRecord } from '../../values/own-value.ts';
import type { StoredArtifact } from '../../contract/agent/agent.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { findClosestName } from '../../values/closest-name.ts';
import {
  listSurroundingForEachEntries,
  entryIndexSuffix,
  endsBeforeStart,
  isInsideStage,
  listStagesInside,
  findStageByPath,
  type PlacedStage,
} from './stage-paths.ts';
import { hasOwnWorkflow, listRunWarnings, type RunRecord, type StageRecord } from './record.ts';

/** Names for templates and conditions: `inputs.NAME`, `variables.NAME`, `run.id`, `stages.NAME.status` and so on. */
export type TemplateContext = JsonObject;

/** Returns the names that are known when a run starts. */
export function createStartContext({ runId, request: { inputs, requester }, variables }: RunRecord): TemplateContext {
  return { inputs, variables, run: { id: runId, requester } };
}

/** Returns the names that a stage can use when it starts. Only stages that always end before it are included. */
export function createTemplateContext(run: RunRecord, path: string): TemplateContext {
  const earlier = run.stages.filter((stage) => endsBeforeStart(stage.path, path));
  // Artifacts of list entries have no fixed number. They are available in the results of their stages.
  const single = listEarlierArtifacts(run, path).filter(({ name }) => !name.endsWith(']'));
  return {
    ...createStartContext(run),
    artifacts: Object.fromEntries(single.map((artifact) => [artifact.name, artifact.path])),
    stages: groupResultsByStageName(earlier, run, path),
    ...readForEachVariables(run, path),
  };
}

/** Returns the artifacts of earlier stages. The latest one with a name replaces earlier ones. */
export function listEarlierArtifacts({ stages }: RunRecord, path: string): StoredArtifact[] {
  const left = stages
    .filter((stage) => endsBeforeStart(stage.path, path))
    .flatMap((stage) =>
      stage.artifacts.map((each) => ({ ...each, name: each.name + entryIndexSuffix(stage.path, path) })),
    );
  return [...new Map(left.map((each) => [each.name, each])).values()];
}

/** Returns results by stage name. A stage inside a `forEach` has a list of results, one per entry. */
function groupResultsByStageName(
  stages: readonly StageRecord[],
  { request }: RunRecord,
  relativeTo: string,
): JsonObject {
  const single: JsonObject = {};
  const lists = new Map<string, Json[]>();
  for (const stage of stages) {
    const placed = { path: stage.path, stage: findStageByPath(request.pipeline, stage.path) };
    // An empty list has no stages but still needs its names.
    if (placed.stage?.kind === 'forEach')
      for (const inside of listStagesInside(placed as PlacedStage, 1, 1))
        lists.set(inside.stage.name, lists.get(inside.stage.name) ?? []);
    const numbers = entryIndexSuffix(stage.path, relativeTo);
    if (numbers === '') single[placed.stage?.name ?? stage.name] = toStageResult(stage, stages);
    else lists.get(placed.stage?.name ?? '')?.push(toStageResult(stage, stages));
  }
  return { ...single, ...Object.fromEntries(lists) };
}

/** Returns the current entry of each surrounding `forEach`, by the name that it declares. */
function readForEachVariables({ request, stages }: RunRecord, path: string): JsonObject {
  return Object.fromEntries(
    listSurroundingForEachEntries(path).flatMap((entry) => {
      const [, outer = '', number] = /^(.*)\.each\[(\d+)\]$/.exec(entry) ?? [];
      const stage = findStageByPath(request.pipeline, outer);
      const value = stages.find((each) => each.path === outer)?.entries?.[Number(number)];
      return stage?.kind === 'forEach' ? [[stage.as, value ?? null]] : [];
    }),
  );
}

/** Returns the result of a stage. All members are always present, so that conditions can use them. */
function toStageResult(stage: StageRecord, stages: readonly StageRecord[]): JsonObject {
  const { status, startedAt = '', endedAt = '', agentId = '', error = '', outputs } = stage;
  const artifacts = Object.fromEntries(stage.artifacts.map(({ name, path }) => [name, path]));
  // A check on a `parallel` or a `forEach` must not pass just because the actions belong to the stages inside it.
  const covered = hasOwnWorkflow(stage) ? [stage] : stages.filter(({ path }) => isInsideStage(path, stage.path));
  const actions = covered.flatMap((each) => each.actions ?? []);
  const warnings = listRunWarnings({ stages: covered }).map((warning) => ({ kind: '', actionId: '', ...warning }));
  return { status, startedAt, endedAt, agentId, error, artifacts, outputs, warnings, actions };
}

/** A placeholder for unknown data that may have any member. */
export const ANYTHING: Json = {};

/** Returns the value of a dotted name. Its parts may contain dots, such as `archive.tgz`. */
export function readValueByName(value: Json, name: string): Json | undefined {
  if (name === '' || value === ANYTHING) return value;
  const member = findLongestName(memberNames(value).filter((each) => name === each || name.startsWith(`${each}.`)));
  return member === undefined ? undefined : readValueByName(readMember(value, member), name.slice(member.length + 1));
}

/** Explains why a name is unknown, with a suggestion. `written` is the name as the author wrote it. */
export function describeUnknownName(names: TemplateContext, name: string, written = name): string {
  let value: Json = names;
  let known = '';
  for (let rest = name; ;) {
    const member = findLongestName(memberNames(value).filter((each) => rest.startsWith(`${each}.`)));
    if (member === undefined)
      return `${written} is not defined; ${suggestNames(known, rest.replace(/\..*/, ''), value)}`;
    value = readMember(value, member);
    known += `${member}.`;
    rest = rest.slice(member.length + 1);
  }
}

/** Suggests a member of `value` in place of `unknownPart`. `prefix` is the name of `value`. */
function suggestNames(prefix: string, unknownPart: string, value: Json): string {
  const meant = findClosestName(unknownPart, memberNames(value));
  if (meant !== undefined) return `did you mean ${prefix}${meant}?`;
  const names = memberNames(value).flatMap((name) => {
    const inside = memberNames(readMember(value, name));
    return inside.length === 0 ? [name] : inside.map((member) => `${name}.${member}`);
  });
  const shown = names.slice(0, 20).map((name) => prefix + name);
  return `available: ${shown.join(', ') || 'nothing'}${names.length > 20 ? ', ...' : ''}`;
}

function findLongestName(names: readonly string[]): string | undefined {
  return names.toSorted((a, b) => b.length - a.length)[0];
}

function memberNames(value: Json): string[] {
  return isRecord(value) ? Object.keys(value) : [];
}

function readMember(value: Json, name: string): Json {
  return (value as JsonObject)[name] ?? null;
}
