import type { Pipeline, Stage } from '../../contract/run/pipeline.ts';

/** Consecutive stages with the path of their list: `stages`, or `stages[2].branches[0]`. */
interface StageList {
  readonly path: string;
  readonly stages: readonly Stage[];
}

/**
 * A stage with its path: `stages[2].branches[0][1]`. In a `forEach`, each entry has its own: `stages[3].each[0][1]`.
 */
export interface PlacedStage {
  readonly path: string;
  readonly stage: Stage;
}

/** Returns the lists inside a stage. `entries` is the number of entries of a `forEach`. */
export function listInnerStageLists({ path, stage }: PlacedStage, entries: number): readonly StageList[] {
  switch (stage.kind) {
    case 'agent':
    case 'gate':
      return [];
    case 'parallel':
      return stage.branches.map((stages, index) => ({ path: `${path}.branches[${index}]`, stages }));
    case 'forEach':
      return Array.from({ length: entries }, (_, index) => ({ path: `${path}.each[${index}]`, stages: stage.stages }));
    case 'condition':
      return [
        { path: `${path}.then`, stages: stage.then },
        { path: `${path}.else`, stages: stage.else ?? [] },
      ];
  }
}

export function addPathsToStages({ path, stages }: StageList): PlacedStage[] {
  return stages.map((stage, index) => ({ path: `${path}[${index}]`, stage }));
}

/**
 * Returns all stages inside another one, outer ones first. `ownEntries` is its number of entries, and
 * `entriesPerForEach` that of each nested `forEach`.
 */
export function listStagesInside(placed: PlacedStage, ownEntries: number, entriesPerForEach: number): PlacedStage[] {
  return listInnerStageLists(placed, ownEntries).flatMap((list) => flattenStages(list, entriesPerForEach));
}

/**
 * Returns every stage of a pipeline, outer ones first. `entriesPerForEach` is the assumed number of entries of each
 * `forEach`.
 */
export function listAllStages({ stages }: Pipeline, entriesPerForEach: number): PlacedStage[] {
  return flattenStages({ path: 'stages', stages }, entriesPerForEach);
}

function flattenStages(list: StageList, entriesPerForEach: number): PlacedStage[] {
  return addPathsToStages(list).flatMap((placed) => [
    placed,
    ...listStagesInside(placed, entriesPerForEach, entriesPerForEach),
  ]);
}

/** Returns where a stage is written in the pipeline, regardless of the entry it belongs to. */
export function toPipelineSegments(path: string): (string | number)[] {
  return parsePath(path.replaceAll(/\.each\[\d+\]/g, '.stages'));
}

export function findStageByPath(pipeline: Pipeline, path: string): Stage | undefined {
  // The schema guarantees that these are objects or lists.
  const getMember = (value: unknown, segment: string | number): unknown =>
    (value as Record<string | number, unknown>)?.[segment];
  return toPipelineSegments(path).reduce(getMember, pipeline) as Stage | undefined;
}

function parsePath(path: string): (string | number)[] {
  return path.match(/\w+/g)?.map((part) => (/^\d/.test(part) ? Number(part) : part)) ?? [];
}

/** Returns whether one stage ends before another starts: it, or a stage around it, comes earlier in the same list. */
export function endsBeforeStart(path: string, laterPath: string): boolean {
  const [first, second] = [parsePath(path), parsePath(laterPath)];
  const at = first.findIndex((part, index) => part !== second[index]);
  const [a, b] = [first[at], second[at]];
  const isSideBySide = first[at - 1] === 'branches' || first[at - 1] === 'each';
  return typeof a === 'number' && typeof b === 'number' && a < b && !isSideBySide;
}

/** Returns whether a stage is in the pipeline's top-level list. */
export function isTopLevelStage(path: string): boolean {
  return !path.includes('.');
}

export function isInsideStage(path: string, outer: string): boolean {
  return path.startsWith(`${outer}.`);
}

/** Returns whether a stage follows another in the same list, or is inside one that does. */
export function followsStage(path: string, earlier: string): boolean {
  const list = earlier.slice(0, earlier.lastIndexOf('['));
  return path.startsWith(`${list}[`) && endsBeforeStart(earlier, path);
}

/** Returns the paths of the list entries around a stage: `stages[3].each[0]`. */
export function listSurroundingForEachEntries(path: string): string[] {
  return [...path.matchAll(/\.each\[\d+\]/g)].map(({ index, 0: each }) => path.slice(0, index + each.length));
}

/**
 * Returns the indexes that distinguish a stage from its siblings for other entries, such as `[0]`. Entries that also
 * contain `relativeTo` are left out.
 */
export function entryIndexSuffix(path: string, relativeTo = ''): string {
  return listSurroundingForEachEntries(path)
    .filter((entry) => !relativeTo.startsWith(`${entry}[`))
    .map((entry) => entry.slice(entry.lastIndexOf('[')))
    .join('');
}
