import type { InboxItem } from '../../contract/approval/request.ts';
import { mayStillDecide, isOpen } from '../../policy/approval/request-state.ts';
import { joinWords } from '../../values/join-words.ts';
import type { Viewer } from '../frame/frame.tsx';
import { getApprovalOutcome, outcomeText } from '../record/outcome.ts';
import { countMissingApprovals, verdictText } from './request-summary.ts';

export function mayDecide(item: InboxItem, viewer: Viewer): boolean {
  const { person, isAuditor, stop } = viewer;
  if (stop?.holds.decisions !== undefined) return false;
  return !isAuditor && mayStillDecide(person, item) && !isClosedByDeadline(item, viewer);
}

/** Timeout options that close a request at its deadline, even before a worker has recorded that. */
const CLOSING = new Set(['reject', 'approve', 'cancelRun']);

function isClosedByDeadline({ status, deadline, onTimeout }: InboxItem, { clock }: Viewer): boolean {
  return status === 'pending' && CLOSING.has(onTimeout) && Date.parse(deadline) <= clock.nowMs;
}

export function missingApprovalsText(missing: number): string {
  return missing === 1 ? 'It needs 1 more approval.' : `It needs ${missing} more approvals.`;
}

/** Returns why the viewer cannot decide: who decided and when, or who can decide. */
export function cannotDecideReasonText(item: InboxItem, decidedAt: string | undefined, viewer: Viewer): string {
  const { person, clock, isAuditor, stop } = viewer;
  const { votes, approvers, barred } = item;
  if (!isOpen(item)) {
    const outcome = outcomeText(getApprovalOutcome(item));
    const at = decidedAt === undefined ? '' : ` at ${clock.formatDateTime(decidedAt)}`;
    const by = votes.filter(({ verdict }) => verdictText(verdict) === item.status).map((vote) => vote.by);
    return `${outcome}${by.length === 0 ? '' : ` by ${summarizeNames(by, 'and')}`}${at}.`;
  }
  const own = votes.find(({ by }) => by === person);
  if (own !== undefined) {
    const missing = countMissingApprovals(item.needs);
    return `You ${verdictText(own.verdict)} this request at ${clock.formatDateTime(own.at)}. ${missingApprovalsText(missing)}`;
  }
  if (stop?.holds.decisions !== undefined) return stop.holds.decisions;
  if (isAuditor) return 'Auditors have read-only access. Only the approvers of the request can decide.';
  if (isClosedByDeadline(item, viewer))
    return `The deadline passed at ${clock.formatDateTime(item.deadline)}. Reload the page to see the result.`;
  if (barred.includes(person)) return 'You cannot decide your own request. Another approver has to decide.';
  const left = approvers.filter((id) => mayStillDecide(id, item));
  return `${summarizeNames(left, 'or')} can decide this.`;
}

// Enough names to know whom to ask.
const MAX_NAMES = 3;

/** Returns, for example, `ana, ben or 4 others`. */
export function summarizeNames(names: readonly string[], last: 'and' | 'or'): string {
  const shown =
    names.length > MAX_NAMES ? [...names.slice(0, MAX_NAMES - 1), `${names.length - MAX_NAMES + 1} others`] : names;
  return joinWords(shown, last);
}
