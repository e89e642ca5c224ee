import type { InboxItem } from '../../contract/approval/request.ts';
import type { NotificationClass } from '../../contract/notification.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { explainComment } from '../../policy/approval/comments.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { getMessageName, type MessageRequest } from './message-request.ts';
import { listRequestParagraphs, type BodyParts } from './request-body.ts';

/** The subject and the plain text of a mail. */
export interface MailText {
  readonly subject: string;
  readonly text: string;
}

// The specification of these messages sets this limit.
export const MAX_MAIL_TITLE = 80;
// Mail programs may cut off the end of a long message, or of its quotation.
const MAX_BEFORE_CODE = 10_000;

export function createMailText(tag: string, title: string, paragraphs: readonly string[]): MailText {
  return {
    subject: `[${tag}] ${escapeControls(truncateWithEllipsis(title, MAX_MAIL_TITLE))}`,
    text: `${paragraphs.join('\n\n')}\n`,
  };
}

/** Returns the text of a request for chats, and for mails that take no reply. Each channel adds the link itself. */
export function requestMailWithoutReplyCode(
  type: NotificationClass,
  request: MessageRequest,
  parts: BodyParts = {},
): MailText {
  const paragraphs = [...listRequestParagraphs(type, request, parts), ...listReferences(request, parts)];
  return createMailText(
    request.isQuestion ? 'Mandate question' : 'Mandate approval',
    getMessageName(request),
    paragraphs,
  );
}

/** Returns the mail that asks one person for a decision. Their reply must quote `code`. */
export function answerableRequestMailText(
  type: NotificationClass,
  request: MessageRequest,
  parts: BodyParts & { readonly code: string },
): string {
  const { code, link, hidden } = parts;
  const [headline, ...body] = listRequestParagraphs(type, request, parts).map(escapeReplyCodes);
  const instructions = [
    hidden === undefined ? explainHowToDecide(request) : HOW_TO_REJECT,
    ...(hidden === undefined && link !== undefined ? [`Or decide in the web UI:\n${link}`] : []),
    `${KEEP_CODE}\nCode: ${code}`,
  ];
  const isLong = body.join('').length > MAX_BEFORE_CODE;
  const paragraphs = isLong ? [...instructions, ...body] : [...body, ...instructions];
  return `${[headline, ...paragraphs, ...listReferences(request, parts)].join('\n\n')}\n`;
}

/** Only the first codes in a reply are read, so an agent could crowd out the real one and block a rejection. */
function escapeReplyCodes(text: string): string {
  return text.replaceAll(/mdt_(?=[\w-]{32})/g, String.raw`mdt\u005f`);
}

/** Without a link, only its ID leads to a request. The note about hidden content already gives it. */
function listReferences(item: InboxItem, { link, hidden }: BodyParts): string[] {
  if (link !== undefined || hidden !== undefined) return [];
  if (!isOpen(item)) return [`Request ID: ${escapeControls(item.requestId)}`];
  return [`To open this request in a terminal, run: mandate inbox ${quoteIdForShell(item.requestId)}`];
}

function explainHowToDecide(item: InboxItem): string {
  const offer = (approve: string): string =>
    `To decide, reply with one of these as your first line:\n\n${approve}\nREJECT: your reason`;
  if (item.isQuestion) return `${offer('APPROVE: your answer')}\n\n${explainComment(item)}`;
  if (item.needs['reason'] === true) return `${offer('APPROVE: your reason')}\n\n${explainComment(item)}`;
  if (item.sharesComments === true) return `${offer('APPROVE\nAPPROVE: your comment')}\n\n${explainComment(item)}`;
  return offer('APPROVE');
}

const HOW_TO_REJECT = 'To reject, reply with this as your first line:\n\nREJECT: your reason';
const KEEP_CODE =
  "Keep this message quoted in your reply. It contains your personal one-time code, so don't forward it.";
