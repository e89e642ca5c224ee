import type { Delivery, EndedDelivery, PendingDelivery } from '../../contract/notification.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { errorMessage } from '../../contract/text.ts';
import { cappedRetryDelayMs } from '../../policy/notification/retry.ts';
import type { Store } from '../../store/open.ts';
import { runLoggedAttempt } from '../retry.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { TryLater, Undeliverable } from '../../notifications/channel.ts';
import type { Channels } from '../../notifications/channels.ts';
import { prepareDeliveryMessage, type ComposeDeps } from '../../notifications/compose-message.ts';

export interface DeliverDeps extends ComposeDeps {
  readonly store: ComposeDeps['store'] & Pick<Store, 'calls'>;
  readonly channels: Channels;
}

export function hasSameDestination(
  one: Pick<Delivery, 'channel' | 'to'>,
  other: Pick<Delivery, 'channel' | 'to'>,
): boolean {
  return one.channel === other.channel && one.to === other.to;
}

/**
 * Makes one attempt at a delivery. Returns how the delivery ended, or the time of the next attempt. The log of calls
 * contains every attempt, even if its worker died.
 */
export async function attemptDelivery(
  delivery: Delivery,
  attempt: number,
  signal: AbortSignal,
  deps: DeliverDeps,
): Promise<EndedDelivery | PendingDelivery> {
  const { notification, channel: name, to } = delivery;
  const common = { channel: name, ...omitUndefined({ to }) };
  const options = {
    name: to === undefined ? `notify ${name}` : `notify ${name} to ${to}`,
    subject: notification.id,
    async call(ending: AbortSignal) {
      const channel = deps.channels.byName.get(name);
      if (channel === undefined) return undefined;
      const message = await prepareDeliveryMessage(delivery, channel, deps);
      const { wording: _wording, ...forPrograms } = message.notification;
      return channel.send({ ...message, notification: forPrograms }, ending);
    },
    log: deps.store.calls,
    signal,
  };
  try {
    const messageId = await runLoggedAttempt(options, attempt);
    return { ...common, status: 'sent', ...omitUndefined({ messageId }) };
  } catch (error) {
    if (signal.aborted) throw error;
    const text = sanitizeError(errorMessage(error));
    if (error instanceof Undeliverable) return { ...common, status: 'failed', error: text };
    const pauseMs = cappedRetryDelayMs(attempt, error instanceof TryLater ? error.seconds : 0);
    return { ...common, attempts: attempt, error: text, nextAttemptAt: new Date(Date.now() + pauseMs).toISOString() };
  }
}
