import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';

const STATUSES: Readonly<Record<DraftStatus, string>> = {
  pending: 'waiting for a decision',
  approved: 'approved, not executed yet',
  executing: 'executing',
  completed: 'completed',
  completed_with_error: 'failed',
  needs_reconciliation: 'unknown outcome',
  rejected: 'rejected',
  expired: 'expired',
  cancelled: 'cancelled',
  verify_failed: 'refused',
  terminal_unrecoverable: 'failed',
};

export function actionStatusText(status: DraftStatus): string {
  return STATUSES[status];
}
