import type { LedgerEntryType } from '../contract/ledger.ts';
import type { Notification } from '../contract/notification.ts';
import type { StoredNotification } from '../store/notification/notifications.ts';
import type { Store } from '../store/open.ts';

// Operators must hear of a global stop, however short. Only a delayed message about it would mislead.
const PROMPT_MS = 10_000;

/** Returns whether a notification reports a state that has ended since, such as the pause of a run that continues. */
export async function isOutdated(
  { notification, createdAt }: StoredNotification,
  { globalStops, ledger, unknownCalls }: Pick<Store, 'globalStops' | 'ledger' | 'unknownCalls'>,
): Promise<boolean> {
  const { planId } = notification.details;
  // The first alert has led the operator to a page with all of the plan's outcomes.
  if (notification.class === 'effect_unknown' && typeof planId === 'string')
    return !(await unknownCalls.hasSetAside(planId));
  if (notification.class === 'everything_stopped' && notification.severity === 'critical')
    return Date.now() - Date.parse(createdAt) > PROMPT_MS && (await globalStops.getGlobalStop()) === undefined;
  for (const type of listEndingFacts(notification)) {
    const query = { run: notification.run, type, beforePosition: Number.MAX_SAFE_INTEGER, limit: 1 };
    const [last] = await ledger.listEntries(query);
    if (last !== undefined && last.time > createdAt) return true;
  }
  return false;
}

function listEndingFacts({ class: its, agent }: Notification): LedgerEntryType[] {
  switch (its) {
    case 'run_paused':
      return agent === null ? ['run.resumed', 'run.ended'] : ['run.ended'];
    case 'everything_stopped':
      return ['everything.stopped'];
    case 'executor_missing':
      return ['executor.returned'];
    case 'executor_returned':
      return ['executor.missing'];
    default:
      return [];
  }
}
