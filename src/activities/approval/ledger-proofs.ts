import { z } from 'zod';
import type { ProvenDecision } from '../../contract/approval/proof.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { parseTokenProof } from '../../policy/approval/token.ts';
import { toShownEntry } from '../../policy/ledger-content.ts';
import { isValidProof } from './decision-proof.ts';

const IssuedToken = z.object({ token: z.string(), publicKey: z.string(), principal: z.string() });
const Signed = z.object({ requestId: z.string(), decisionId: z.string(), verdict: z.string() });
const SignedDecision = Signed.extend({ by: z.string(), proof: z.string(), proven: Signed.loose() });

// The ledger contains redacted text, but the original was signed.
const REDACTED = '[removed]';

/**
 * Verifies the signatures of decisions with the public keys in the ledger, entry by entry. Decisions of earlier
 * releases and decisions with redacted text are skipped, because they cannot be verified.
 */
export class LedgerProofs {
  verified = 0;
  private readonly tokens = new Map<string, z.infer<typeof IssuedToken>>();

  /** Remembers the token or verifies the decision of an entry. Returns why a decision's proof is invalid, if it is. */
  checkEntry(entry: LedgerEntry): string | undefined {
    if (entry.type === 'token.issued') {
      const { data: token } = IssuedToken.safeParse(entry.body);
      if (token !== undefined) this.tokens.set(token.token, token);
    }
    if (entry.type !== 'approval.decision') return undefined;
    // An export has the proof of a tool call's decision beside the body, with the other erasable content.
    const { data: decision } = SignedDecision.safeParse(toShownEntry(entry).body);
    if (decision === undefined || JSON.stringify(decision).includes(REDACTED)) return undefined;
    const { by, proven } = decision;
    const proof = parseTokenProof(decision.proof);
    const token = this.tokens.get(proof?.token ?? '');
    if (proof !== undefined && token === undefined) return undefined;
    const isSame = (['requestId', 'decisionId', 'verdict'] as const).every((name) => proven[name] === decision[name]);
    const isSigned =
      proof !== undefined &&
      token?.principal === by &&
      isValidProof(proof, proven as unknown as ProvenDecision, token.publicKey);
    if (!isSame || !isSigned) return `the proof of decision ${decision.decisionId} was not made by ${by}`;
    this.verified += 1;
    return undefined;
  }
}
