import type { DecisionRequest } from '../../client.ts';
import { proveDecision, type DecisionToProve } from '../../client/approval/prove-decision.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';

/** The author of decisions on this command line. */
export interface Decider {
  readonly name: string;
  /** Whether decisions are signed. Each must then name the digest. */
  readonly hasToken: boolean;
  attribute(requestId: string, decision: Omit<DecisionToProve, 'by'>): DecisionRequest;
}

/**
 * Returns the owner of the token or, without a token, the user that `getUserName` returns. Such a user counts only in a trusted
 * namespace.
 */
export function createDecider(token: string | undefined, getUserName: () => string): Decider {
  if (token === undefined) {
    const by = getUserName();
    return { name: by, hasToken: false, attribute: (_requestId, decision) => ({ by, ...decision }) };
  }
  return {
    name: `the owner of token ${parsePersonalToken(token)?.id ?? ''}`,
    hasToken: true,
    attribute: (requestId, decision) => proveDecision(token, requestId, decision),
  };
}
