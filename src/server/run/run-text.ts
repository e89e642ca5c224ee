import type { RunStatus } from '../../contract/run/run.ts';

const STATUSES: Readonly<Record<RunStatus, string>> = {
  running: 'Running',
  paused: 'Paused',
  completed: 'Completed',
  failed: 'Failed',
  rejected: 'Rejected',
  revoked: 'Revoked',
  cancelled: 'Cancelled',
};

export function runStatusText(status: RunStatus): string {
  return STATUSES[status];
}

export function runPath(runId: string): string {
  return `/runs/${encodeURIComponent(runId)}`;
}

export function stagePagePath(runId: string, stage: string): string {
  return `${runPath(runId)}/stages/${encodeURIComponent(stage)}`;
}
