import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { RunState, RunStatus, StageStatus } from '../../contract/run/run.ts';
import { hasGateExpired } from '../../policy/legacy-sentences.ts';
import type { ResultKind } from '../frame/result.tsx';
import { getDraftOutcome } from '../record/outcome.ts';
import { runStatusText } from './run-text.ts';

export interface RunResult {
  readonly kind: ResultKind;
  /** At most three words. */
  readonly label: string;
}

type ShownRun = Pick<RunState, 'status' | 'stages' | 'warnings' | 'hasFailedAction'>;

const NOT_EXECUTED = ['rejected', 'expired', 'idle'] as const;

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
export function getRunResult(run: ShownRun, actions: readonly DraftStatus[], isWaiting = false): RunResult {
  const { status, warnings = [] } = run;
  if (status === 'rejected' && hasExpired(run, actions)) return { kind: 'expired', label: 'Expired' };
  if (status === 'running' && isWaiting) return { kind: 'open', label: 'Needs a decision' };
  const groups = new Set(status === 'completed' ? actions.map((each) => getDraftOutcome({ status: each }).group) : []);
  if (groups.has('unknown')) return { kind: 'unknown', label: 'Unknown outcome' };
  if (run.hasFailedAction) return { kind: 'failed', label: 'Action failed' };
  const kind = NOT_EXECUTED.find((group) => groups.has(group));
  if (kind !== undefined && !groups.has('done') && !groups.has('open'))
    return { kind, label: actions.includes('rejected') ? 'Action rejected' : 'Nothing executed' };
  if (status === 'completed' && warnings.length > 0) return { kind: 'unknown', label: 'Completed with warnings' };
  return { kind: RUN_KINDS[status], label: runStatusText(status) };
}

/** A run also has the status `rejected` if its request has expired. */
function hasExpired({ stages }: ShownRun, actions: readonly DraftStatus[]): boolean {
  if (actions.includes('rejected')) return false;
  const failed = stages.filter(({ status }) => status === 'failed');
  return failed.some(({ error, errorCode, agentId }) =>
    agentId === undefined ? hasGateExpired(errorCode, error) : actions.includes('expired'),
  );
}
