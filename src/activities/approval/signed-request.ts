import type { IncomingDecision } from '../../contract/approval/decision.ts';
import { canCanonicalize } from '../../contract/canonical.ts';
import { parseTokenProof, toSignableDecision } from '../../policy/approval/token.ts';
import type { Store } from '../../store/open.ts';
import { isValidProof } from './decision-proof.ts';

/** Returns the request for which a decision was signed. A proof names it, so the signal need not. */
export async function findSignedRequest(
  wire: IncomingDecision,
  requestIds: readonly string[],
  { tokens }: Pick<Store, 'tokens'>,
): Promise<string | undefined> {
  const proof = parseTokenProof(wire.proof ?? '');
  const token = proof && (await tokens.get(proof.token));
  if (proof === undefined || token === undefined || !canCanonicalize(wire)) return undefined;
  return requestIds.find((requestId) => {
    const proven = toSignableDecision(requestId, wire);
    return proven !== undefined && isValidProof(proof, proven, token.publicKey);
  });
}
