import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { RunStatus, StageStatus } from '../../contract/run/run.ts';
import type { ResultKind } from '../frame/result.tsx';
import { getDraftOutcome } from '../record/outcome.ts';
import { runStatusText } from './run-text.ts';

export interface RunResult {
  readonly kind: ResultKind;
  /** At most three words. */
  readonly label: string;
}

const RUN_KINDS: Readonly<Record<RunStatus, ResultKind>> = {
  running: 'running',
  paused: 'open',
  completed: 'done',
  failed: 'failed',
  rejected: 'rejected',
  revoked: 'rejected',
  cancelled: 'idle',
};

export const STAGE_KINDS: Readonly<Record<StageStatus, ResultKind>> = {
  pending: 'idle',
  running: 'running',
  completed: 'done',
  failed: 'failed',
  skipped: 'idle',
};

/** Returns how a run stands. A run completes even if its actions are rejected or fail, so their statuses count too. */
export function getRunResult(status: RunStatus, actions: readonly DraftStatus[], isWaiting = false): RunResult {
  if (status === 'running' && isWaiting) return { kind: 'open', label: 'Needs a decision' };
  const groups = new Set(status === 'completed' ? actions.map((each) => getDraftOutcome({ status: each }).group) : []);
  if (groups.has('unknown')) return { kind: 'unknown', label: 'Unknown outcome' };
  if (groups.has('failed')) return { kind: 'failed', label: 'Action failed' };
  if (groups.has('rejected') && groups.size === 1)
    return { kind: 'rejected', label: actions.includes('rejected') ? 'Action rejected' : 'Nothing executed' };
  return { kind: RUN_KINDS[status], label: runStatusText(status) };
}
