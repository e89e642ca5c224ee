import type { ApprovalStatus, Verdict } from '../../contract/approval/terms.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { countText } from '../../values/count-text.ts';
import { verdictText } from './request-summary.ts';

/** Only says "approved" or "rejected" of a request that has ended that way. */
export function nameOwnVote(verdict: Verdict, { status }: { readonly status: ApprovalStatus }): string {
  return status === verdictText(verdict) ? status : `voted to ${verdict}`;
}

/** Says what the viewer's votes on several requests have achieved. */
export function describeOwnVotes(verdict: Verdict, requests: readonly { readonly status: ApprovalStatus }[]): string {
  const decided = requests.filter(({ status }) => status === verdictText(verdict)).length;
  const open = requests.filter(isOpen).length;
  const others = requests.length - decided - open;
  const voted = (count: number): string => `You voted to ${verdict} ${countText(count, 'request')}`;
  const sentences = [
    decided > 0 && `You ${verdictText(verdict)} ${countText(decided, 'request')}.`,
    open > 0 && `${voted(open)}, which ${open === 1 ? 'is' : 'are'} still waiting for other approvers.`,
    others > 0 && `${voted(others)} that ended without being ${verdictText(verdict)}.`,
  ];
  return sentences.filter(Boolean).join(' ');
}
