import { createProof } from '../../activities/approval/decision-proof.ts';
import { newId } from '../../lib/new-id.ts';
import { IncomingDecision } from '../../contract/approval/decision.ts';
import { Decision } from '../../contract/approval/terms.ts';
import { summarizeIssues, listFaults } from '../../contract/issues.ts';
import { toSignableDecision, parsePersonalToken, TOKEN_FORM } from '../../policy/approval/token.ts';
import { MandateError } from '../error.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';

/** A decision with the digest of the action that the person saw. Default `decisionId`: a new one. */
export type DecisionToProve = Omit<IncomingDecision, 'proof'>;

/**
 * Adds a proof that the owner of a personal token makes this decision. The proof is valid for this request, once, for
 * 24 hours. It does not contain the token, so anyone may see and send it (`decide`, or a signal without `verdict`).
 * Works offline.
 *
 * @throws MandateError `InvalidInput` for a malformed token or an invalid decision.
 */
export function proveDecision(token: string, requestId: string, decision: DecisionToProve): IncomingDecision {
  const owned = parsePersonalToken(token);
  if (owned === undefined) throw new MandateError('InvalidInput', `The token ${TOKEN_FORM}.`);
  if (requestId.trim() === '') throw new MandateError('InvalidInput', 'The request id must not be blank.');
  const wire = { ...omitNullFields(decision), decisionId: decision.decisionId ?? newId() };
  // Only the database knows the owner's id, and any id makes the form valid.
  requireValidDecision(IncomingDecision, { ...wire, by: wire.by ?? owned.id });
  requireValidDecision(Decision, { ...wire, by: wire.by ?? owned.id });
  const proven = toSignableDecision(requestId, wire);
  if (proven === undefined)
    throw new MandateError(
      'InvalidInput',
      `Cannot sign a decision without the digest of the action. Set the field "digest" to the digest shown by: mandate inbox ${requestId}`,
    );
  return { ...wire, proof: createProof(owned, proven, Date.now()) };
}

function requireValidDecision(schema: typeof Decision | typeof IncomingDecision, value: unknown): void {
  const { error } = schema.safeParse(value);
  if (error === undefined) return;
  throw new MandateError('InvalidInput', `Cannot sign the decision: ${summarizeIssues(error, value)}`, {
    faults: listFaults(error, value),
  });
}
