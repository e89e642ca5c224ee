import { sha256Hex } from '../contract/canonical.ts';
import type { LedgerFact } from '../contract/ledger.ts';
import { isDecisionNeeded, type EndedDelivery, type Notification } from '../contract/notification.ts';
import {
  describeTooFewChannels,
  nameUndelivered,
  unreachedApproversWarning,
  type NoticeProgress,
} from '../policy/notification/undelivered.ts';
import { countIndependentChannels, type Channels } from './channels.ts';
import type { NoticeRoute } from './route.ts';

/** Returns the ledger entry for the end of a delivery, or none if a later message replaced it. */
export function deliveryFacts(
  { status, messageId: _messageId, ...delivery }: EndedDelivery,
  { id, class: its, run, agent, subject, message }: Notification,
  { version, missing }: NoticeRoute,
  time: string,
): LedgerFact[] {
  if (status === 'replaced') return [];
  const { channel, to } = delivery;
  return [
    {
      entryId: `${id}/${channel}${to === undefined ? '' : `/${sha256Hex(to).slice(0, 32)}`}`,
      run,
      agent,
      type: `notification.${status}`,
      time,
      body: {
        notificationId: id,
        class: its,
        subject,
        message,
        ...delivery,
        route: version,
        ...(missing.length === 0 ? {} : { notConfigured: [...missing] }),
      },
    },
  ];
}

/**
 * Returns the ledger entry that informs operators if a request may not have reached its approvers. It is recorded once
 * for each notification and reason. `required` is the necessary number of independent channels.
 */
export function undeliveredFacts(
  notification: Notification,
  progress: Pick<NoticeProgress, 'over' | 'pending'>,
  required: number,
  { hostsByChannel }: Channels,
  time: string,
): LedgerFact[] {
  const { id, class: type, run, agent, subject, priority } = notification;
  if (!isDecisionNeeded(type)) return [];
  const sent = progress.over.filter(({ status }) => status === 'sent').map(({ channel }) => channel);
  const delivered = countIndependentChannels(sent, hostsByChannel);
  const createUndeliveredFact = (entrySuffix: string, message: string): LedgerFact[] => [
    {
      entryId: `${id}/${entrySuffix}`,
      run,
      agent,
      type: 'approval.undelivered',
      time,
      body: { requestId: subject, message, delivered, required },
    },
  ];
  if (delivered < required) {
    return createUndeliveredFact(
      'too-few-channels',
      `${nameUndelivered(subject)} (${String(priority)}) ${describeTooFewChannels(delivered, required)}`,
    );
  }
  const text = unreachedApproversWarning([{ ...progress, notification }]);
  return text === undefined ? [] : createUndeliveredFact('undelivered', `${nameUndelivered(subject)}: ${text}`);
}
