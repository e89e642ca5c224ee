import type { JsonObject } from '../../contract/json.ts';
import {
  isDecisionNeeded,
  LOG_CHANNEL,
  type AlertWording,
  type EndedDelivery,
  type Notification,
  type PendingDelivery,
} from '../../contract/notification.ts';
import { asText } from '../../values/own-value.ts';
import { limitList } from '../../values/limit-list.ts';

/** The deliveries of a notification. */
export interface NoticeProgress {
  readonly notification: Pick<Notification, 'class' | 'to'>;
  readonly over: readonly EndedDelivery[];
  readonly pending: readonly PendingDelivery[];
}

// Enough for one sentence; `mandate calls` lists all.
const MOST_REASONS = 3;

/**
 * Returns which approvers no message has reached, and why. Undefined if every approver was reached or no delivery has
 * failed. The log does not count.
 */
export function unreachedApproversWarning(notices: readonly NoticeProgress[]): string | undefined {
  const asking = notices.filter(({ notification }) => isDecisionNeeded(notification.class));
  const over = asking.flatMap((notice) => notice.over);
  const pending = asking.flatMap((notice) => notice.pending);
  const sent = over.filter(({ status, channel }) => status === 'sent' && channel !== LOG_CHANNEL);
  const failed = [...pending, ...over.filter(({ status }) => status === 'failed')];
  if (failed.length === 0 || sent.some(({ to }) => to === undefined)) return undefined;

  const people = [...new Set(asking.flatMap(({ notification }) => notification.to ?? []))];
  const missed = people.filter(
    (person) => !sent.some(({ to }) => to === person) && failed.some(({ to }) => to === undefined || to === person),
  );
  if (missed.length === 0 && people.length > 0) return undefined;
  const reasons = [...new Set(failed.map(({ channel, error = '' }) => `${channel}: ${error.replace(/\.$/, '')}`))];
  const who = missed.join(', ') || 'the approvers';
  const next = pending.length > 0 ? 'Delivery is retried while the request is open.' : `Contact ${who} another way.`;
  return `No message about this request has reached ${who} (${limitList(reasons, MOST_REASONS).join('; ')}). ${next}`;
}

/** Returns the start of every alert about an undelivered request. */
export function nameUndelivered(requestId: string): string {
  return `Request ${requestId}`;
}

export function describeTooFewChannels(delivered: number, required: number): string {
  return `was delivered over ${delivered} of ${required} independent channels. Tell the approvers directly, and check the channels with: mandate doctor`;
}

/** Words the body of a new `approval.undelivered` entry. */
export function wordUndelivered(body: JsonObject): AlertWording {
  const name = nameUndelivered(asText(body['requestId']) ?? '');
  const [delivered, required] = [Number(body['delivered']), Number(body['required'])];
  const message = asText(body['message']) ?? '';
  const end = delivered < required ? ` ${describeTooFewChannels(delivered, required)}` : message.slice(name.length);
  return { text: name + end, named: ['', end] };
}
