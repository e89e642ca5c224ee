import type { InboxRow } from '../../contract/approval/inbox-row.ts';

export type DueTimes = Pick<InboxRow, 'deadline' | 'waitsUntil'>;

/** Returns by when people should decide: before the agent stops waiting, or else before the request's deadline. */
export function getDueTime({ deadline, waitsUntil }: DueTimes): string {
  return waitsUntil !== undefined && Date.parse(waitsUntil) < Date.parse(deadline) ? waitsUntil : deadline;
}
