import { ActivityExecutionAlreadyStartedError, type Client } from '@temporalio/client';
import type { NotificationActivities } from '../activities/index.ts';
import { notificationActivityId, TASK_QUEUES } from '../contract/ids.ts';
import type { Notifications } from '../store/notification/notifications.ts';

export interface NotificationStarterOptions {
  readonly client: Client;
  readonly notifications: Notifications;
}

// The process that added a notification normally starts its activity within this time.
const LEFT_AFTER_MS = 1_000;
// A notification is listed until it is sent, but its activity needs no second start.
const START_AGAIN_MS = 15_000;
const PAGE = 500;

/** Starts an activity for each notification that this process adds, without waiting for it. */
export function sendNotificationsWhenAdded({ client, notifications }: NotificationStarterOptions): void {
  notifications.setSender((ids) => {
    // The sweep starts those that fail here.
    for (const id of ids) void startNotificationActivity(client, id).catch(() => undefined);
  });
}

/**
 * Returns a sweep that starts the notifications of processes that cannot send, such as the command line, and retries
 * those whose activity failed.
 */
export function createNotificationSweep({ client, notifications }: NotificationStarterOptions): () => Promise<void> {
  const started = new Map<string, number>();
  return async () => {
    const nowMs = Date.now();
    for (const [id, atMs] of started) if (Math.abs(nowMs - atMs) > START_AGAIN_MS) started.delete(id);
    const before = new Date(nowMs - LEFT_AFTER_MS).toISOString();
    for (const id of await notifications.listDueIds({ before, limit: PAGE })) {
      if (started.has(id)) continue;
      await startNotificationActivity(client, id);
      started.set(id, Date.now());
    }
  };
}

/** Starts at most one activity for each notification. The activity skips notifications that were already sent. */
async function startNotificationActivity(client: Client, notificationId: string): Promise<void> {
  try {
    await client.activity.typed<NotificationActivities>().start('tell', {
      id: notificationActivityId(notificationId),
      args: [{ notice: notificationId }],
      taskQueue: TASK_QUEUES.worker,
      // Each delivery may take a minute, and there may be a thousand recipients.
      startToCloseTimeout: '2 hours',
      heartbeatTimeout: '30 seconds',
      // The activity sets the delay of its next attempt. These intervals apply only to other failures, such as a killed
      // worker.
      retry: { initialInterval: '1 second', maximumInterval: '30 seconds' },
    });
  } catch (error) {
    if (!(error instanceof ActivityExecutionAlreadyStartedError)) throw error;
  }
}
