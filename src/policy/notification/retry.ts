import { isDecisionNeeded, type NotificationClass } from '../../contract/notification.ts';

const FIRST_PAUSE_SECONDS = 1;
const LONGEST_PAUSE_SECONDS = 300;
// A longer delay is a mistake of the service, or outlasts the request.
const LONGEST_ASKED_SECONDS = 3_600;
// Notifications that are not about an open request are outdated after a day.
const RETRIED_FOR_MS = 86_400_000;

/** Returns the delay after a failed attempt, counted from 1. The service can ask for a longer one, up to one hour. */
export function cappedRetryDelayMs(attempts: number, requestedSeconds = 0): number {
  const growing = Math.min(FIRST_PAUSE_SECONDS * 2 ** (attempts - 1), LONGEST_PAUSE_SECONDS);
  return Math.max(growing, Math.min(requestedSeconds, LONGEST_ASKED_SECONDS)) * 1_000;
}

/**
 * Returns why a failed delivery is not retried, or undefined. `isRequestOpen` is undefined for notifications without a
 * request.
 */
export function findReasonToStopRetrying(
  notice: { readonly class: NotificationClass; readonly createdAt: string },
  isRequestOpen: boolean | undefined,
  nowMs: number,
): string | undefined {
  if (isDecisionNeeded(notice.class) && isRequestOpen !== undefined)
    return isRequestOpen ? undefined : 'the notification is about a request that has ended';
  return nowMs - Date.parse(notice.createdAt) < RETRIED_FOR_MS ? undefined : 'the notification was retried for one day';
}
