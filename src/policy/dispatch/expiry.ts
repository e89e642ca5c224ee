import { isHookCall } from '../../contract/dispatch/subject.ts';
import type { NewNotification } from '../../contract/notification.ts';
import { truncate } from '../../contract/text.ts';
import { UNUSED_REMEDY } from '../call/unused-approval.ts';
import { draftIdentity, wasDelayed, type DraftState } from './draft-state.ts';

export const UNUSED_EXPIRY = 'The approval expired before the agent made the call again.';

/** Returns whether a tool call could have run before it expired. A pause may have lasted until then. */
export function hasExpiredUnused({ call, deferred, expiresAtMs }: DraftState): boolean {
  if (call === undefined) return false;
  return deferred === undefined || (deferred.result !== 'frozen' && deferred.untilMs < expiresAtMs);
}

/** Returns the notification about a tool call that has expired unused, or undefined if that is no news. */
export function createExpiryNotification(draft: DraftState): NewNotification | undefined {
  const { request, call, approvedBy } = draft;
  // A coding agent often finds another way while it waits, and its user sees that.
  if (call === undefined || isHookCall(request.action)) return undefined;
  // The rules allowed it, and its caller went away at once.
  if (approvedBy === 'policy' && !wasDelayed(draft)) return undefined;
  const { id, kind, run, agent } = draftIdentity(draft);
  const title = truncate(call.question.title, 300);
  const cause =
    approvedBy === 'policy' ? 'was allowed, but a limit or a pause delayed it' : `was approved by ${approvedBy}`;
  const explanation = `It ${cause}, and the agent never ran it. ${UNUSED_REMEDY} See it with: mandate show ${id}`;
  return {
    class: 'effect_refused',
    severity: 'medium',
    run,
    agent,
    subject: id,
    message: `A call of ${agent} has expired without running: ${title}. ${explanation}`,
    wording: { named: ['', ` has expired without running. ${explanation}`] },
    details: { kind, status: 'expired', reason: UNUSED_EXPIRY },
  };
}
