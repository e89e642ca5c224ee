import type { RunCondition, RunState, StageResult } from '../../contract/run/run.ts';
import { classifyRun } from '../../policy/run/classify.ts';
import { isInsideStage } from '../../policy/run/stage-paths.ts';
import { listInnermostFailedStages, readEndCause } from '../../policy/run/status-text.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { getConditionLook, getRunStanding, type RunStanding, type DescribedRun } from './standing.ts';

export type StageStanding = Pick<RunStanding, 'kind' | 'label' | 'text' | 'reason' | 'wait'>;

/** Returns how one stage stands, whatever the stages beside it wait for. */
export function getStageStanding(run: DescribedRun, stage: StageResult): StageStanding {
  switch (stage.status) {
    case 'pending':
      return { kind: 'idle', label: 'Not started', text: 'pending' };
    case 'skipped':
      return { kind: 'idle', label: 'Skipped', text: 'skipped' };
    case 'running':
      return getRunStanding(narrowToStage(run, stage));
    case 'completed':
      return toStanding('completed');
    case 'failed':
      return toStanding(classifyFailedStage(run, stage));
  }
}

/** Returns whether an agent's latest activity is what it does now. */
export function isAgentAtWork(run: DescribedRun, stage: StageResult): boolean {
  if (stage.status !== 'running') return false;
  const { condition, wait } = getRunStanding(narrowToStage(run, stage));
  // An agent that waits for its model or its worker says so in its activity.
  return condition === 'running' || (condition === 'waiting' && wait?.requestId === undefined);
}

/** People who use such a job never have to learn what a stage is. */
export function hasOneAgent({ stages }: Pick<RunState, 'stages'>): boolean {
  return stages.length === 1 && stages[0]?.kind === 'agent';
}

function narrowToStage(
  { waits = [], pause, standstill, termination }: DescribedRun,
  { name }: StageResult,
): DescribedRun {
  const own = waits.filter(({ stage }) => stage === name);
  return { status: 'running', stages: [], waits: own, ...omitUndefined({ pause, standstill, termination }) };
}

function classifyFailedStage(run: DescribedRun, stage: StageResult): RunCondition {
  // A stage that contains others ends as the first of them did.
  const first = listInnermostFailedStages(run).find(({ path }) => isInsideStage(path, stage.path));
  const cause = readEndCause(first ?? stage);
  if (cause !== undefined) return cause;
  // In 0.9.0 and earlier, only the run recorded that it was rejected, cancelled or revoked.
  const isRefused = run.status === 'rejected' || run.status === 'cancelled' || run.status === 'revoked';
  return isRefused ? classifyRun(run) : 'failed';
}

function toStanding(condition: RunCondition): StageStanding {
  const look = getConditionLook(condition);
  return { ...look, text: look.label.toLowerCase() };
}
