import type { StageStatus } from '../../contract/run/run.ts';
import type { ResultKind } from '../frame/result.tsx';

export const STAGE_KINDS: Readonly<Record<StageStatus, ResultKind>> = {
  pending: 'idle',
  running: 'running',
  completed: 'done',
  failed: 'failed',
  skipped: 'idle',
};

export function runPath(runId: string): string {
  return `/runs/${encodeURIComponent(runId)}`;
}

export function stagePagePath(runId: string, stage: string): string {
  return `${runPath(runId)}/stages/${encodeURIComponent(stage)}`;
}
