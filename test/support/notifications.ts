import { randomBytes } from 'node:crypto';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import type { Channel } from '../../src/notifications/channel.ts';
import type { MessageSettings } from '../../src/notifications/channels.ts';
import { prepareDeliveryMessage } from '../../src/notifications/compose-message.ts';
import type { NotificationDeps } from '../../src/activities/notification/notification-activities.ts';
import type { Delivery, NewNotification, Notification } from '../../src/contract/notification.ts';
import { createEmptyChanges } from '../../src/policy/approval/request-state.ts';
import type { Store } from '../../src/store/open.ts';

/** A notification to operators in a separate run. */
export function aNotice(overrides: Partial<NewNotification> = {}): NewNotification {
  const tag = randomBytes(6).toString('hex');
  return {
    class: 'effect_unknown',
    run: `run-${tag}`,
    agent: 'agent-1',
    subject: `draft-${tag}`,
    message: 'The outcome of the effect is unknown. Check it, then run: mandate reconcile.',
    details: { kind: 'webhook' },
    ...overrides,
  };
}

export function aNotification(overrides: Partial<Notification> = {}): Notification {
  return { id: `effect_unknown-${randomBytes(6).toString('hex')}`, ...aNotice(overrides), ...overrides };
}

/** Creates notifications in one transaction, as a change of a request does, and returns their ids. */
export async function note(
  { requests, notifications }: Store,
  ...added: readonly NewNotification[]
): Promise<string[]> {
  const subjects = [...new Set(added.map(({ subject }) => subject))];
  const noted = async (): Promise<string[]> =>
    (await Promise.all(subjects.map((subject) => notifications.listAbout(subject)))).flat().map(({ id }) => id);
  const before = new Set(await noted());
  const requestId = randomBytes(6).toString('hex');
  const nowMs = Date.now();
  const state = { requestId, workflowId: `approval/${requestId}`, createdAtMs: nowMs };
  const happened = { ...createEmptyChanges(), notices: [...added] };
  await requests.upsertRequest({ id: requestId, call: 'c', execution: 'e', given: 'g', nowMs }, () => ({
    state,
    changes: happened,
    createCallerAnswer: () => null,
  }));
  return (await noted()).filter((id) => !before.has(id));
}

/** An artifact store without files. */
export const NO_FILES = createArtifactStore('/nonexistent');

/** Sends once over a channel like the worker. Notifications without a request need no store. */
export async function sendOver(
  channel: Channel,
  delivery: Delivery,
  {
    store = {} as Store,
    artifacts = NO_FILES,
    ...channels
  }: MessageSettings & Partial<Pick<NotificationDeps, 'artifacts'> & { store: Store }> = {},
): Promise<string | undefined> {
  const message = await prepareDeliveryMessage(delivery, channel, { store, channels, artifacts });
  return channel.send(message, AbortSignal.timeout(30_000));
}
