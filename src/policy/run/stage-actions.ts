import { isAgentWarning } from '../agent/warnings.ts';
import { findDeclaredKind, listActionWarnings } from './action-warnings.ts';
import type { ProposedAction } from './proposed-actions.ts';
import type { RunRecord, StageRecord } from './record.ts';
import { findStageByPath } from './stage-paths.ts';

export interface RunActions {
  /** Oldest first. Includes the actions of the stages that were copied from earlier runs. */
  readonly current: readonly ProposedAction[];
  /** The other actions of those runs. Their stages start again, on purpose. */
  readonly restarted: readonly ProposedAction[];
}

/** Updates the actions and warnings of every finished stage, since a later one can do what an earlier one didn't. */
export function applyRunActions(run: RunRecord, { current, restarted }: RunActions): RunRecord {
  const updateStage = (record: StageRecord): StageRecord => {
    const stage = findStageByPath(run.request.pipeline, record.path);
    if (stage?.kind !== 'agent' || record.endedAt === undefined) return record;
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
    return { ...record, actions, warnings: [...agentWarnings, ...warnings] };
  };
  return { ...run, stages: run.stages.map(updateStage) };
}
