import type { ApprovalResult } from '../../../contract/approval/request.ts';

export { explainPause, explainStop } from '../../../policy/call/stop-text.ts';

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
