import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { Verdict } from '../../contract/approval/terms.ts';
import type { MailEvidence, ReplyRefusal } from '../../contract/reply.ts';
import { ensureEndPunctuation, escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import type { MailText } from './mail-text.ts';
import { createRequestLink, formatMessageTime } from './message-request.ts';
import { describeStatusToApprover } from '../../policy/approval/sentences.ts';
import { explainInvalidDecision } from '../request/invalid-decision.ts';

const BUTTON_REFUSALS: Readonly<Partial<Record<ReplyRefusal, string>>> = {
  not_an_approver: "You aren't an approver of this request, so nothing was decided.",
  not_shown: "Not approved: this message doesn't show the whole request. Review it in the web UI.",
  bad_token:
    'This message is out of date, so nothing was decided. Use a newer message or the web UI. If the message is new, tell your administrator: two Mandate installations may be sharing this app.',
};

/**
 * Returns the reply to a button, or undefined if there is nothing new. The end of a request has its own message, and a
 * second press of the same button changes nothing.
 */
export function decisionReplyText(verdict: Verdict, answer: DecisionAnswer | ReplyRefusal): string | undefined {
  if (typeof answer === 'string') return BUTTON_REFUSALS[answer];
  if (answer.outcome === 'accepted' && !isOpen(answer)) return undefined;
  return decisionResultText(verdict, answer);
}

export function decisionResultMail(subject: string, verdict: Verdict, answer: DecisionAnswer): MailText {
  return createReplyMail(subject, [decisionResultText(verdict, answer)]);
}

function decisionResultText(verdict: Verdict, answer: DecisionAnswer): string {
  const approval = answer.isQuestion ? 'Your answer' : 'Your approval';
  const decision = verdict === 'approve' ? approval : 'Your rejection';
  const status = describeStatusToApprover(answer);
  if (answer.outcome === 'accepted') return `${decision} was recorded. ${status}`;
  const refusal = `${decision} wasn't accepted: ${explainRefusal(answer.outcome, answer)}`;
  // The status names who decided.
  return isOpen(answer) || answer.outcome === 'NotAnApprover' ? refusal : `${refusal} ${status}`;
}

function explainRefusal(outcome: Exclude<DecisionAnswer['outcome'], 'accepted'>, answer: DecisionAnswer): string {
  const { deadline, code, message = 'it was invalid' } = answer;
  switch (outcome) {
    case 'AlreadyDecided':
      return 'it arrived after the request had closed.';
    case 'TooLate':
      return `it missed the deadline${deadline === undefined ? '' : ` of ${formatMessageTime(deadline)}`}.`;
    case 'NotAnApprover':
      return "you aren't currently an approver of this request.";
    case 'SelfApproval':
      return "you can't decide your own request.";
    case 'DigestMismatch':
      return 'the request was edited after that message. Please answer the newer message.';
    case 'AlreadyVoted':
      return "you've already decided, and your first decision stands.";
    case 'Frozen':
      return 'an operator has put this request on hold. Once it resumes, decide in the web UI.';
    case 'Invalid':
      if (code === 'reason_missing' && !answer.isQuestion)
        return `${explainInvalidDecision(answer)} Please answer again with one.`;
      return explainInvalidDecision(answer) ?? ensureEndPunctuation(escapeControls(message));
  }
}

const HOW =
  'Reply to the original request with "APPROVE" or "REJECT: your reason" as your first line, and keep the quoted text.';

const MAIL_REFUSALS: Readonly<Record<Exclude<ReplyRefusal, 'forged' | 'automatic'>, string>> = {
  not_a_reply: "your email isn't a reply to an approval request.",
  bad_token: "your reply doesn't quote the code from the original message.",
  used_token: "you've already replied to that message, and its code only works once.",
  not_an_approver: 'your reply must come from the address that received the request, with no other senders.',
  unauthenticated:
    "Mandate couldn't verify that the reply came from you, and replying again won't help. Microsoft 365 and Exchange don't sign email within an organization, so ask whoever runs Mandate whether its mailbox can move outside yours. With other providers, they should check DKIM and SPF. If you didn't reply, someone else used your address.",
  not_shown: "that message doesn't show the whole request, so a reply can only reject it.",
  no_decision: "the first line of your reply isn't a decision.",
};

const UNREAD: Readonly<Record<NonNullable<MailEvidence['unread']>, string>> = {
  too_large: 'your reply is larger than 1 MB. Remove any attachments.',
  too_long: 'your comment has more than 10,000 characters. Shorten it.',
  broken: "Mandate couldn't read your reply. Send it as plain text.",
};

interface RefusedMail {
  readonly why: keyof typeof MAIL_REFUSALS;
  readonly requestId: string | null;
  readonly unread: MailEvidence['unread'];
}

/** Returns the mail that explains why a reply isn't a decision, and how to decide. `page` is the web UI's address. */
export function refusedReplyMail(
  subject: string,
  { why, requestId, unread }: RefusedMail,
  page: string | undefined,
): MailText {
  const because = why === 'no_decision' && unread !== undefined ? UNREAD[unread] : MAIL_REFUSALS[why];
  // Another answer to the same message would be refused too.
  const isMailUseless = why === 'used_token' || why === 'unauthenticated' || why === 'not_shown';
  const how = isMailUseless && requestId !== null ? explainWhereToDecide(requestId, page) : HOW;
  return createReplyMail(subject, [
    `No decision was recorded: ${because}`,
    how,
    'Mandate only sends this explanation once.',
  ]);
}

function explainWhereToDecide(requestId: string, page: string | undefined): string {
  const link = createRequestLink(page, requestId);
  if (link !== undefined) return `To decide, open the request:\n${link}`;
  return `To decide, open the request in the web UI, or run: mandate inbox ${quoteIdForShell(requestId)}`;
}

function createReplyMail(subject: string, paragraphs: readonly string[]): MailText {
  return { subject: subject.startsWith('Re: ') ? subject : `Re: ${subject}`, text: `${paragraphs.join('\n\n')}\n` };
}
