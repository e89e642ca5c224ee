import { createRequestLink } from '../display/message/message-request.ts';
import { isDecisionNeeded, isForApprovers, type Notification } from '../contract/notification.ts';
import type { Message } from './channel.ts';

/**
 * Returns all that a public server learns of a notification. A run's link is left out, because its ID often names a
 * customer.
 */
export function wordPublicNotice(
  { class: type, subject }: Notification,
  page: string | undefined,
): Pick<Message, 'link' | 'summary' | 'text' | 'title'> {
  const word = (news: string, link: string | undefined, command: string): ReturnType<typeof wordPublicNotice> => {
    const text = `${news} ${link === undefined ? `See: ${command}` : 'Tap this message to open the web UI.'}`;
    return { title: 'Mandate', text, summary: text, link };
  };
  if (isForApprovers(type)) {
    const news = isDecisionNeeded(type) ? 'A request needs your decision.' : 'A request has closed.';
    return word(news, createRequestLink(page, subject), 'mandate inbox');
  }
  if (type === 'run_ended' || type === 'run_failed')
    return word('A run has ended.', page && `${page}/runs`, 'mandate runs');
  return word('Something needs your attention.', page, 'mandate status');
}
