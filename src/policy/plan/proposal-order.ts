/** Where a proposal is in the order of a turn. */
export interface ProposalPosition {
  readonly sender: string;
  readonly proposalId: string;
}

/** Returns undefined for an ID that isn't a whole number. */
export function toProposalNumber(proposalId: string): number | undefined {
  const number = Number(proposalId);
  return Number.isSafeInteger(number) ? number : undefined;
}

/** False for different senders, and for IDs that aren't numbers. Those keep the order of their arrival. */
export function isProposedBefore(one: ProposalPosition, other: ProposalPosition): boolean {
  if (one.sender !== other.sender) return false;
  return (toProposalNumber(one.proposalId) ?? Infinity) < (toProposalNumber(other.proposalId) ?? -Infinity);
}

export function isSamePosition(one: ProposalPosition, other: ProposalPosition): boolean {
  return one.sender === other.sender && one.proposalId === other.proposalId;
}
