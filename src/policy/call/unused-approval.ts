import type { UnusedApproval } from '../../contract/call/unused-approval.ts';

/** A program that waits, polls or is woken by a webhook uses an approval much sooner. */
export const UNUSED_AFTER_MS = 600_000;

/** What an operator or a developer does about unused approvals. */
export const UNUSED_REMEDY =
  'Have the agent repeat each call, or govern its tools with "later" and call runApproved regularly.';

export function isLongUnused({ since }: Pick<UnusedApproval, 'since'>, nowMs: number): boolean {
  return Date.parse(since) <= nowMs - UNUSED_AFTER_MS;
}

/** Returns why an approved call has not run, as a phrase. */
export function explainUnused({ isLater, error }: UnusedApproval): string {
  if (error !== undefined) return `runApproved could not run it: ${error}`;
  return isLater ? 'runApproved has not picked it up' : 'the agent has not picked it up';
}

/** Returns what makes one call run. */
export function adviseOnUnused({ isLater, error }: UnusedApproval): string {
  if (error !== undefined) return 'Fix this in your application, and the next runApproved will run the call.';
  if (isLater) return 'Check that the application calls runApproved regularly, with a key for this agent.';
  return 'Have the agent repeat the call. With "later" and runApproved, an application runs such calls by itself.';
}
