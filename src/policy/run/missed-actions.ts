// An agent can finish its work although one of its actions didn't happen. Later stages may rely on that action, as the
// deletion of a mailbox relies on its backup.
import type { Pipeline, Stage } from '../../contract/run/pipeline.ts';
import type { RunWarning } from '../../contract/run/run.ts';
import { listReadPaths } from './read-paths.ts';
import type { StageRecord } from './record.ts';
import { endsBeforeStart, findStageByPath, isInsideStage, isTopLevelStage, listAllStages } from './stage-paths.ts';

export interface MissedAction {
  readonly warning: RunWarning;
  /** Missing if it never became an action. */
  readonly outcome: string | undefined;
}

/** Lists the actions that keep a finished stage from completing, the most serious first. */
export function listMissedActions(pipeline: Pipeline, record: StageRecord): MissedAction[] {
  const stage = findStageByPath(pipeline, record.path);
  if (stage?.kind !== 'agent') return [];
  const { warnings = [], actions = [] } = record;
  // A coding agent's work is delivered once it's pushed. People can open its pull request by hand.
  const needed = warnings.filter(({ kind }) => stage.agent.adapter === 'command' || kind === 'git_push');
  const missed = needed.filter(isAboutMissedAction).map((warning) => ({
    warning,
    outcome: actions.find(({ actionId }) => actionId === warning.actionId)?.outcome,
  }));
  if (missed.length === 0) return [];

  // The pipeline has the stages of a `forEach` only once.
  const path = record.path.replaceAll(/\.each\[\d+\]/g, '.each[0]');
  const all = listAllStages(pipeline, 1);
  const later = all.filter((each) => endsBeforeStart(path, each.path));
  const names = all.filter((each) => isWithin(path, each.path)).map((each) => each.stage.name);
  if (later.some((each) => checksActionsOf(names, each.stage))) return [];

  const broken = missed.filter(hasGoneWrong);
  const declined = missed.filter((each) => !hasGoneWrong(each));
  return later.length === 0 ? broken : [...broken, ...declined];
}

/**
 * Returns the first top-level stage that a continuation can't skip. A completed stage can have missed an action: with
 * `settleAll`, or in a run that doesn't have `failsOnMissedActions`.
 */
export function findRestartStage(pipeline: Pipeline, stages: readonly StageRecord[]): StageRecord | undefined {
  const missing = stages.filter((stage) => listMissedActions(pipeline, stage).length > 0);
  return stages
    .filter(({ path }) => isTopLevelStage(path))
    .find(({ path, status }) => status !== 'completed' || missing.some((each) => isWithin(each.path, path)));
}

function isWithin(path: string, outer: string): boolean {
  return path === outer || isInsideStage(path, outer);
}

function isAboutMissedAction({ code, isMadeUpFor }: RunWarning): boolean {
  if (code === 'action_unfinished') return isMadeUpFor !== true;
  return code === 'action_failed' || code === 'action_not_run' || code === 'action_withheld';
}

/** Nobody chose these endings, unlike a rejection or a refusal. */
function hasGoneWrong({ warning: { code }, outcome }: MissedAction): boolean {
  return code === 'action_failed' || code === 'action_unfinished' || outcome === 'expired';
}

/** Returns whether a stage's condition reads what became of the actions in one of the named stages. */
function checksActionsOf(names: readonly string[], stage: Stage): boolean {
  const condition = getCondition(stage);
  if (condition === undefined) return false;
  return listReadPaths(condition, 'stages').some(([name, ...members]) => {
    // The results of a stage in a `forEach` are a list.
    const member = members.find((each) => each !== null);
    return typeof name === 'string' && names.includes(name) && (member === 'actions' || member === 'warnings');
  });
}

function getCondition(stage: Stage): string | undefined {
  if (stage.kind === 'gate') return stage.condition;
  return stage.kind === 'condition' ? stage.if : undefined;
}
