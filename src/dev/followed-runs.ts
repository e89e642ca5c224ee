import { NotificationClass } from '../contract/notification.ts';

/** The runs whose events this process prints. */
export const followedRuns = new Set<string>();

const { enum: classes } = NotificationClass;
const PRINTED: readonly unknown[] = [
  classes.agent_revoked,
  classes.agent_stalled,
  classes.decision_refused,
  classes.effect_refused,
  classes.effect_unknown,
  classes.item_failed,
  classes.plan_stopped,
  classes.proposal_refused,
  classes.request_overdue,
  classes.run_ended,
  classes.run_failed,
  classes.run_paused,
  classes.violation_detected,
];

/** Returns whether a notification would repeat what the user reads while following its run. */
export function isAlreadyPrinted(notification: { readonly run: string; readonly class: string }): boolean {
  return followedRuns.has(notification.run) && PRINTED.includes(notification.class);
}
