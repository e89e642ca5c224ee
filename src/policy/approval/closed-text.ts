import type { InboxItem } from '../../contract/approval/request.ts';
import { escapeControls } from '../../values/plain-text.ts';

export const ALLOWED_BY_RULES = 'allowed by the rules';

interface ClosedRequest extends Pick<InboxItem, 'status' | 'deadline' | 'requester' | 'isQuestion' | 'allowedBy'> {
  readonly default?: string | undefined;
  readonly votes: readonly Pick<InboxItem['votes'][number], 'by' | 'verdict' | 'reason'>[];
}

/** Says how a request ended. It only suggests a new request if this one was neither decided nor replaced. */
export function explainClosedRequest(name: string, request: ClosedRequest): string {
  return escapeControls(`${name} ${describeClosing(request)}`);
}

function describeClosing(request: ClosedRequest): string {
  const { status, default: applied, deadline, requester } = request;
  if (request.allowedBy !== undefined) return `was ${ALLOWED_BY_RULES}, so it needs no decision.`;
  if (status === 'approved' && request.isQuestion) return `was already answered${nameDeciders(request)}.`;
  if (status === 'approved' || status === 'rejected') return `was already ${status}${nameDeciders(request)}.`;
  if (status === 'superseded') return 'was replaced by a newer one.';
  const advice = `If it's still needed, ask ${requester} for a new request.`;
  if (status !== 'expired') return `was cancelled. ${advice}`;
  if (applied === 'approve') return `was approved automatically when its deadline passed at ${deadline}.`;
  return `expired at ${deadline}. ${advice}`;
}

function nameDeciders({ status, votes }: ClosedRequest): string {
  const deciding = status === 'approved' ? 'approve' : 'reject';
  const names = votes
    .filter(({ verdict }) => verdict === deciding)
    .map(({ by, reason }) => (reason === undefined ? by : `${by} (${reason})`));
  return names.length === 0 ? '' : ` by ${names.join(', ')}`;
}
