import type { ProposalAnswer } from '../agent/proposal.ts';
import { REMOVED } from '../retention.ts';

/** Removes the texts from the answer to a decision, an order or a settlement. The outcome stays. */
export function emptyProofAnswer({
  refusedEdit: _edit,
  ...answer
}: {
  readonly pause?: object;
  readonly refusedEdit?: object;
}): object {
  return { ...answer, message: REMOVED, ...(answer.pause && { pause: { ...answer.pause, reason: REMOVED } }) };
}

export function emptyProposalAnswer(answer: ProposalAnswer): ProposalAnswer {
  if (answer.outcome === 'refused') return { outcome: 'refused', reason: REMOVED };
  return { outcome: 'accepted', draftId: answer.draftId };
}
