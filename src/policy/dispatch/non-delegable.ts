import { NonDelegable, type AttestationStatement } from '../../contract/dispatch/non-delegable.ts';

/**
 * Returns the restricted classes of an action: those of its effect and those that its proposer declares. A declaration
 * can only add classes. Each class appears once, in the order of the list.
 */
export function mergeRestrictedClasses(
  computed: readonly NonDelegable[],
  declared: readonly NonDelegable[] = [],
): readonly NonDelegable[] {
  return NonDelegable.options.filter((each) => computed.includes(each) || declared.includes(each));
}

export const ATTESTATION_LIFE_MS = 15 * 60_000;

// A founder's clock may be ahead of the executor's by this much.
const SKEW_MS = 60_000;

export type AttestationCheck =
  { readonly ok: true } | { readonly ok: false; readonly fault: AttestationFault; readonly reason: string };

export type AttestationFault = 'other_scope' | 'other_action' | 'used' | 'future' | 'over';

export interface AttestationQuestion {
  readonly statement: AttestationStatement;
  /** The restriction to lift, and the action. */
  readonly scope: NonDelegable;
  readonly digest: string;
  /** The draft that has used the attestation. */
  readonly usedBy: string | undefined;
  /** The current draft. Attestations that it has used itself still count. */
  readonly draftId?: string | undefined;
  readonly nowMs: number;
}

/** Returns whether an attestation lifts this restriction now. The caller verifies the signature first. */
export function checkAttestationTerms(question: AttestationQuestion): AttestationCheck {
  const { statement, scope, digest, usedBy, draftId, nowMs } = question;
  if (statement.scope !== scope)
    return refuseAttestation(
      'other_scope',
      `the attestation covers the scope ${statement.scope}, not ${scope}; sign a new attestation with "mandate attest"`,
    );
  if (statement.digest !== digest)
    return refuseAttestation(
      'other_action',
      `the attestation covers another action (${statement.digest}); sign a new attestation with "mandate attest"`,
    );
  if (usedBy !== undefined && usedBy !== draftId)
    return refuseAttestation(
      'used',
      'another action has already used the attestation; sign a new attestation with "mandate attest"',
    );
  const age = nowMs - Date.parse(statement.time);
  if (age < -SKEW_MS)
    return refuseAttestation(
      'future',
      `the attestation's time, ${statement.time}, is in the future; correct the founder's clock`,
    );
  // The condition also refuses an age that is not a number.
  if (!(age < ATTESTATION_LIFE_MS))
    return refuseAttestation(
      'over',
      `the attestation of ${statement.time} expired after 15 minutes; sign a new attestation with "mandate attest"`,
    );
  return { ok: true };
}

function refuseAttestation(fault: AttestationFault, reason: string): AttestationCheck {
  return { ok: false, fault, reason };
}
