import type { ApprovalResult } from '../../../contract/approval/request.ts';
import { describeTarget, resumeCommand } from '../../../policy/pause.ts';
import { EVERYTHING, type SessionStatus } from '../../../store/agent/agent-sessions.ts';

type Stop = NonNullable<SessionStatus['stop']>;

export function explainStop({ what, by, reason }: Stop): string {
  const who = by ?? 'a policy';
  const why = reason === '' ? '' : `: ${reason}`;
  const next = 'Stop now: make no further calls, and tell the person who runs you.';
  return what === EVERYTHING
    ? `${who} has stopped all agents${why}. ${next}`
    : `${who} has revoked your agent ${what}${why}. ${next}`;
}

export function explainPause({ target, by, reason }: NonNullable<SessionStatus['pause']>): string {
  const why = reason === '' ? '' : `: ${reason}`;
  return `Not executed: ${by ?? 'a policy'} has paused ${describeTarget(target)}${why}. Do not try to do the same in another way. An operator resumes with: ${resumeCommand(target)}`;
}

export function explainRejection({ decisions }: ApprovalResult): string {
  const reason = decisions.findLast(({ verdict }) => verdict === 'reject')?.reason;
  return `A person rejected this call${reason === undefined ? '' : `: ${reason}`}. Do not try another way to do the same.`;
}

/** Explains a request that ended without an approval. */
export function explainEnd(result: ApprovalResult): string {
  const { requestId, status } = result;
  if (status === 'rejected') return explainRejection(result);
  return `Request ${requestId} ${status === 'expired' ? 'has expired' : 'was withdrawn'} without a decision. Continue with other work. If you still need this call, make it again later, and people are asked again.`;
}
