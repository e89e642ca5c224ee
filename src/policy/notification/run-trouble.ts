import type { NewNotification } from '../../contract/notification.ts';

/**
 * Returns whether a run that didn't fail has still left work undone. A failure and a revocation have alerts of their
 * own, and a cancellation is somebody's wish.
 */
export function reportsRunTrouble({ class: its, details: { status, warnings } }: NewNotification): boolean {
  return its === 'run_ended' && (status === 'rejected' || (status === 'completed' && warnings !== undefined));
}
