import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { Verdict } from '../../contract/approval/terms.ts';
import type { ReplyRefusal } from '../../contract/reply.ts';
import { isOpen } from '../approval/request-state.ts';
import { decisionResultText } from './mail-text.ts';

const REFUSALS: Readonly<Partial<Record<ReplyRefusal, string>>> = {
  not_an_approver: 'You are not an approver of this request. Nothing was decided. Ask an approver to decide.',
  not_shown: 'This message does not show the whole request. Nothing was decided. Read and approve it on the page.',
  bad_token:
    'This message is outdated. Nothing was decided. Decide on the page, or answer a newer message about the request. If the message is new, another installation of Mandate may share this app or server.',
};

/**
 * Returns the reply to an answer, or undefined if there is nothing new. The end of a request has its own message, and a
 * second press of the same button changes nothing.
 */
export function decisionReplyText(verdict: Verdict, answer: DecisionAnswer | ReplyRefusal): string | undefined {
  if (typeof answer === 'string') return REFUSALS[answer];
  if (answer.outcome === 'accepted' && !isOpen(answer)) return undefined;
  return decisionResultText(verdict, answer);
}
