import type { DecisionAnswer, InboxItem } from '../../contract/approval/request.ts';
import type { Verdict } from '../../contract/approval/terms.ts';
import type { Json } from '../../contract/json.ts';
import type { Notification, NotificationClass } from '../../contract/notification.ts';
import type { MailEvidence, ReplyRefusal } from '../../contract/reply.ts';
import { truncate } from '../../contract/text.ts';
import { requestText } from '../approval/request-text.ts';
import { requestStatusText, voteText } from '../approval/request-state.ts';
import { formatTwoColumns, escapeControls } from '../../values/plain-text.ts';
import { hiddenText, type Hidden } from './shown.ts';

/** The subject and the plain text of a mail. */
export interface MailText {
  readonly subject: string;
  readonly text: string;
}

/** Ways for a person to answer. */
export interface WaysToAnswer {
  /** The code of the message. A reply that quotes the message contains it. */
  readonly code: string;
  /** The page of the request. */
  readonly link?: string | undefined;
  /** The files of the request, as text. */
  readonly files?: string;
  readonly hidden?: Hidden;
}

/** The first line of mails about requests, by class of notification. */
const OPENINGS: Readonly<Partial<Record<NotificationClass, string>>> = {
  approval_required: 'You are asked to decide about the request below.',
  approval_reminder: 'The request below still waits for your decision.',
  approval_escalated: 'The request below was not decided in time, so you are asked too.',
  approval_edited:
    'An approver changed the action of the request below. Please decide again: earlier answers no longer count.',
};

/**
 * Returns the mail that asks one person for a decision. Untrusted text follows our own and cannot start a line, so it
 * cannot imitate the code or the instructions.
 */
export function answerableRequestMailText(
  notificationClass: NotificationClass,
  item: InboxItem,
  { code, link, files, hidden }: WaysToAnswer,
): string {
  const orOnPage = link === undefined ? [] : [`Or decide on this page instead of answering this message:\n${link}`];
  const text = [
    OPENINGS[notificationClass] ?? '',
    ...(hidden === undefined ? [HOW_TO_ANSWER] : [hiddenText(hidden, item.requestId, link), HOW_TO_REJECT]),
    KEEP_CODE,
    `Code: ${code}`,
    ...(hidden === undefined ? orOnPage : []),
    `The request in its current form:`,
    requestText(item, timeText),
    ...(files === undefined ? [] : [files]),
  ];
  return `${text.join('\n\n')}\n`;
}

/**
 * Returns the mail about a request for people who cannot answer by mail. They decide on the page or on the command
 * line.
 */
export function requestMailWithoutReplyCode(notificationClass: NotificationClass, item: InboxItem): MailText {
  return {
    subject: requestMailSubject(item),
    text: `${OPENINGS[notificationClass] ?? ''}\n\n${requestText(item, timeText)}\n`,
  };
}

const HOW_TO_ANSWER = `To decide, answer this message. The first line of your answer must be exactly

APPROVE

or

REJECT: and your reason`;

const HOW_TO_REJECT = `To reject, answer this message. The first line of your answer must be

REJECT: and your reason`;

const KEEP_CODE = `Keep the code below in the quotation of this message: an answer without the code does not count. The code is yours
alone and counts once; do not pass it on.`;

/** Returns the mail about the end of a request. */
export function requestEndedMail(item: InboxItem, event: string): MailText {
  const votes = item.votes.map(voteText);
  const text = [
    'A request that you were asked about has ended. Codes of earlier messages no longer count.',
    escapeControls(event),
    `status: ${requestStatusText(item)}${item.status === 'expired' ? ': nobody decided in time' : ''}`,
    ...(votes.length === 0 ? [] : [`decided by: ${votes.join('; ')}`]),
    requestText(item, timeText),
  ];
  return { subject: requestMailSubject(item), text: `${text.join('\n\n')}\n` };
}

/** Returns the mail about an event for operators. */
export function operatorAlertMail({ class: its, severity, run, agent, message, details }: Notification): MailText {
  const createTitledList = (title: string, lines: Json | undefined): string[] => {
    const texts = Array.isArray(lines) ? lines.filter((each) => typeof each === 'string') : [];
    return texts.length === 0 ? [] : [`${title}:\n${texts.map((each) => `- ${escapeControls(each)}`).join('\n')}`];
  };
  const about = formatTwoColumns([
    ['class', severity === undefined ? its : `${its} (${severity})`],
    ['run', escapeControls(run)],
    ['agent', agent === null ? undefined : escapeControls(agent)],
  ]);
  const lists = [
    ...createTitledList('Later notifications', details['others']),
    ...createTitledList('Denied calls', details['calls']),
    ...createTitledList('Report', details['report']),
  ];
  const text = [escapeControls(message), ...lists, about];
  return { subject: `[Mandate] ${escapeControls(truncate(message, MAX_TITLE))}`, text: `${text.join('\n\n')}\n` };
}

export function requestMailSubject({ title }: Pick<InboxItem, 'title'>): string {
  return `[Mandate approval] ${escapeControls(truncate(title, MAX_TITLE))}`;
}

const HOW = `To decide, answer the message that asked you. The first line of your answer must be exactly APPROVE, or REJECT: and
your reason. Do not change the quotation below your answer: the quotation contains the code, which counts once.`;

const WHY: Readonly<Record<Exclude<ReplyRefusal, 'forged' | 'automatic'>, string>> = {
  not_a_reply: 'The message is not a reply to a request for your decision.',
  bad_token:
    'Your reply has no valid code, because the quoted text was missing or changed. Reply again and keep the quotation.',
  used_token: 'An earlier reply to the same message was already received as a decision, and only one reply counts.',
  not_an_approver:
    'The message was not sent from the address that received the request, or names several senders. Answer from the address that received the request.',
  unauthenticated:
    'Your mail server did not prove that the message comes from you (DKIM or SPF, for the domain of your address). If you did not write the message, another person used your name.',
  not_shown: 'The message that you answered does not show the whole request, so an answer to it can only reject.',
  no_decision: 'The first line must be exactly APPROVE or REJECT, optionally followed by a colon and a reason.',
};

const UNREAD: Readonly<Record<NonNullable<MailEvidence['unread']>, string>> = {
  too_large: 'The message is larger than 1 MB and was not read. Answer without attachments.',
  broken: 'The message could not be read. Answer in plain text.',
};

/** Returns the mail that explains why a reply is not a decision, and how to decide. */
export function refusedReplyMail(
  subject: string,
  why: keyof typeof WHY,
  requestId: string | null,
  unread?: MailEvidence['unread'],
): MailText {
  const because = why === 'no_decision' && unread !== undefined ? UNREAD[unread] : WHY[why];
  // Another answer to the same message would be refused too.
  const isMailUseless = why === 'used_token' || why === 'unauthenticated' || why === 'not_shown';
  const how = isMailUseless ? `To decide, open the page of the request, or run: mandate inbox ${requestId}` : HOW;
  return createReplyMail(subject, [`Your message does not count as a decision. ${because}`, how, NOT_AGAIN]);
}

const NOT_AGAIN = 'You receive this explanation once. Further messages like this are not answered.';

/** Returns the mail about the result of an answer. */
export function decisionResultMail(subject: string, verdict: Verdict, answer: DecisionAnswer): MailText {
  return createReplyMail(subject, [decisionResultText(verdict, answer)]);
}

/** Describes the result of an approver's answer in one or two sentences. */
export function decisionResultText(verdict: Verdict, answer: DecisionAnswer): string {
  const { outcome, message, deadline } = answer;
  const state = STATES[answer.status] ?? `The request is ${requestStatusText(answer)}.`;
  const word = verdict === 'approve' ? 'approval' : 'rejection';
  if (outcome === 'accepted') return `Your ${word} counts. ${state}`;
  const why =
    outcome === 'TooLate' && deadline !== undefined ? `${EXPLAINED.TooLate} (${deadline})` : EXPLAINED[outcome];
  const said = message === undefined ? '' : ` Details: ${escapeControls(message)}`;
  return `Your ${word} does not count (${outcome}): ${why}. ${state}${said}`;
}

// The specification of these messages sets this limit.
const MAX_TITLE = 80;

function timeText(iso: string): string {
  return new Date(iso).toUTCString();
}

const STATES: Readonly<Record<string, string>> = {
  pending: 'The request is still open, because more decisions are needed.',
  suspended: 'The deadline has passed, but the request is still open, because more decisions are needed.',
};

const EXPLAINED: Readonly<Record<Exclude<DecisionAnswer['outcome'], 'accepted'>, string>> = {
  AlreadyDecided: 'the request had ended already',
  TooLate: 'your answer arrived at or after the deadline',
  NotAnApprover: 'you are currently not an approver of the request',
  SelfApproval: 'requesters may not decide their own requests',
  DigestMismatch: 'the action has changed since that message; answer the newer message, which shows the current action',
  AlreadyVoted: 'you had decided already, and the first decision counts',
  Frozen:
    'an operator has frozen the request; decide on the page or with the command line when the request is released',
  Invalid: 'the answer was invalid; decide again',
};

function createReplyMail(subject: string, paragraphs: readonly string[]): MailText {
  return { subject: subject.startsWith('Re: ') ? subject : `Re: ${subject}`, text: `${paragraphs.join('\n\n')}\n` };
}
