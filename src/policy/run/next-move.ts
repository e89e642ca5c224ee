import type { ParallelStage } from '../../contract/run/pipeline.ts';
import { hasOwnWorkflow, type RunRecord, type StageRecord } from './record.ts';
import { listInnerStageLists, addPathsToStages, type PlacedStage } from './stage-paths.ts';

/** The next change in a run: a stage starts, ends, or fails because of a stage inside it. */
export type StageChange =
  | { readonly do: 'begin' | 'end'; readonly stage: StageRecord }
  | { readonly do: 'fail'; readonly stage: StageRecord; readonly by: StageRecord };

/**
 * Returns the next change, or undefined while running stages must end first. Ends come before starts, so that nothing
 * starts next to a failure.
 */
export function findNextRunChange({ request, stages }: RunRecord, mayBegin: boolean): StageChange | undefined {
  const records = new Map(stages.map((stage) => [stage.path, stage]));
  const moves = findChangesInList(addPathsToStages({ path: 'stages', stages: request.pipeline.stages }), records);
  return moves.find((move) => move.do !== 'begin') ?? (mayBegin ? moves[0] : undefined);
}

type Records = ReadonlyMap<string, StageRecord>;

/** In a list, only the first unfinished stage can change. After a failure the others are skipped. */
function findChangesInList(list: readonly PlacedStage[], records: Records): StageChange[] {
  for (const placed of list) {
    const stage = records.get(placed.path);
    if (stage?.status === 'pending') return [{ do: 'begin', stage }];
    if (stage?.status === 'running') return hasOwnWorkflow(stage) ? [] : findChangesInStage(placed, stage, records);
  }
  return [];
}

function findChangesInStage(placed: PlacedStage, stage: StageRecord, records: Records): StageChange[] {
  const { mode = 'failFast', concurrency } = { ...placed.stage } as Partial<ParallelStage>;
  const lists = listInnerStageLists(placed, stage.entries?.length ?? 0).map(addPathsToStages);
  const getStageStatus = ({ path }: PlacedStage): string | undefined => records.get(path)?.status;
  const failed = lists.flat().find((each) => getStageStatus(each) === 'failed');
  const by = failed && records.get(failed.path);
  if (by !== undefined && stage.endsRun === undefined && mode === 'failFast') return [{ do: 'fail', stage, by }];

  const open = lists.filter((list) => list.some((each) => ['pending', 'running'].includes(getStageStatus(each) ?? '')));
  if (open.length === 0) return [{ do: 'end', stage }];
  // Lists start in order, so the running ones come first.
  return open.slice(0, concurrency).flatMap((list) => findChangesInList(list, records));
}
