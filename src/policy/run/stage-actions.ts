import { nameToolInWords } from '../../values/label.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { isAgentWarning } from '../agent/warnings.ts';
import { findDeclaredKind, listActionWarnings, listLeftUndone } from './action-warnings.ts';
import { listMissedActions, type MissedAction } from './missed-actions.ts';
import type { ProposedAction } from './proposed-actions.ts';
import type { RunRecord, StageEnd, StageRecord } from './record.ts';
import { findStageByPath } from './stage-paths.ts';

export interface RunActions {
  /** Oldest first. Includes the actions of the stages that were copied from earlier runs. */
  readonly current: readonly ProposedAction[];
  /** The other actions of those runs. Their stages start again, on purpose. */
  readonly restarted: readonly ProposedAction[];
}

/** Updates the actions and warnings of every finished stage, since a later one can do what an earlier one didn't. */
export function applyRunActions(run: RunRecord, actions: RunActions): RunRecord {
  const stages = run.stages.map((stage) => (stage.endedAt === undefined ? stage : addActions(stage, run, actions)));
  return { ...run, stages };
}

/** Turns the end of a stage whose agent has completed into a failure, if the stage has missed an action. */
export function failOnMissedActions(end: StageEnd, record: StageRecord, run: RunRecord, actions: RunActions): StageEnd {
  if (end.status !== 'completed' || run.failsOnMissedActions !== true) return end;
  const missed = listMissedActions(run.request.pipeline, addActions(record, run, actions));
  const [first, ...others] = missed;
  if (first === undefined) return end;

  const more = others.length === 0 ? '' : ` The run's warnings list ${others.length} more.`;
  const isUnapproved = ({ warning, outcome }: MissedAction): boolean => {
    const action = actions.current.find(({ actionId }) => actionId === warning.actionId);
    const isRejected = outcome === 'rejected' && action?.flaw !== 'invalid';
    return warning.code === 'action_not_run' && (isRejected || outcome === 'expired');
  };
  return {
    status: 'failed',
    run: missed.every(isUnapproved) ? 'rejected' : 'failed',
    error: `${describeMissed(first)}${more}`,
    errorCode: first.warning.code,
    ...omitUndefined({ warnings: end.warnings }),
  };
}

/** The warning has the action's ID, which means nothing to the people who get this in a message. */
function describeMissed({ warning: { code, kind }, outcome }: MissedAction): string {
  const subject = kind === undefined ? 'An action' : `The action “${nameToolInWords(kind)}”`;
  if (code === 'action_failed') return `${subject} failed.`;
  if (outcome === 'completed_with_error')
    return `${subject} failed, and Mandate can't tell whether the later plan has made up for it.`;
  return code === 'action_unfinished' ? `${subject} has no known outcome.` : `${subject} didn't run.`;
}

function addActions(record: StageRecord, run: RunRecord, { current, restarted }: RunActions): StageRecord {
  const found = findStageByPath(run.request.pipeline, record.path);
  if (found?.kind !== 'agent') return record;
  const stage = { ...found, isOnlyStage: run.stages.length === 1 };
  const own = current.filter((action) => action.stage === record.name);
  const isCopied = own.some((action) => action.run !== run.runId);
  const agentWarnings = record.warnings?.filter(isAgentWarning) ?? [];
  const warnings = listActionWarnings(stage, own, isCopied ? [...current, ...restarted] : current);
  const proposed = own.filter(({ status }) => status !== 'dropped');
  const actions = proposed.map((action) => ({
    actionId: action.actionId ?? '',
    kind: findDeclaredKind(stage, action) ?? '',
    outcome: action.status,
  }));
  const earlier = restarted.filter((action) => action.stage === record.name);
  const leftUndone = record.status === 'skipped' ? [] : listLeftUndone(stage, earlier, [...restarted, ...current]);
  return { ...record, actions, warnings: [...agentWarnings, ...warnings, ...leftUndone] };
}
