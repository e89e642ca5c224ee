import { log } from '@temporalio/activity';
import { MAIL_PROOF_PREFIX } from '../../contract/approval/decision.ts';
import type { AuthorVerification, VerifyInput } from '../../contract/approval/proof.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { validateTokenProofFormat, toSignableDecision } from '../../policy/approval/token.ts';
import { missingPermissionText, roleOf, toTrustedUnregisteredPerson, type Roles } from '../../policy/roles.ts';
import { StoreUnavailable } from '../../store/database/unavailable.ts';
import { authenticateAuthor, type AuthorDeps } from './author.ts';

export interface VerifyDeps extends AuthorDeps, Pick<Roles, 'auditors'> {
  /** Verifies proofs that begin with `mail.`. Without it, they are refused. */
  readonly verifyMessageReply?: (input: VerifyInput) => Promise<AuthorVerification>;
}

/**
 * Returns the author of a decision, or the reason why it is refused. A proof is valid for one request, whose id is
 * never used again.
 */
export async function verifyDecider(input: VerifyInput, deps: VerifyDeps): Promise<AuthorVerification> {
  const verified = await verifyAuthor(input, deps);
  if (!verified.ok || deps.auditors === undefined) return verified;
  const roles = { operators: undefined, auditors: deps.auditors };
  const principal = await deps.store.principals.get(verified.by);
  const message = missingPermissionText(
    'decide',
    roleOf(principal ?? toTrustedUnregisteredPerson(verified.by), roles),
    roles,
  );
  if (message === undefined) return verified;
  return { ok: false, outcome: 'NotAnApprover', message, ...omitUndefined({ genuine: verified.genuine }) };
}

/** Like `verifyDecider`, but an error refuses only this decision. An unavailable database is retried. */
export async function verifyOneDecision(input: VerifyInput, deps: VerifyDeps): Promise<AuthorVerification> {
  const { requestId } = input;
  try {
    return await verifyDecider(input, deps);
  } catch (error) {
    if (error instanceof StoreUnavailable) throw error;
    log.error(`a decision on request ${requestId} could not be verified; the approver must decide again`, {
      requestId,
      error: String(error),
    });
    return createInvalidResult(
      `Your decision on request ${requestId} wasn't accepted, because Mandate hit an error while verifying it. Try again, and if it keeps failing, check the worker's log.`,
    );
  }
}

async function verifyAuthor(input: VerifyInput, deps: VerifyDeps): Promise<AuthorVerification> {
  const { requestId, createdAt, arrivedAt, decision } = input;
  const { by, proof } = decision;
  if (proof?.startsWith(MAIL_PROOF_PREFIX) === true) {
    return (
      deps.verifyMessageReply?.(input) ??
      createInvalidResult(`Decisions by email are not configured. Decide with: mandate approve ${requestId}`)
    );
  }
  const fault =
    proof === undefined ? undefined : (validateTokenProofFormat(proof) ?? validateFieldsNeededForProof(decision));
  if (fault !== undefined) return createInvalidResult(fault);
  const what = proof === undefined ? 'decision' : `decision on request ${requestId}`;
  const times = { createdAtMs: Date.parse(createdAt), arrivedAtMs: Date.parse(arrivedAt) };
  const author = await authenticateAuthor(
    { by, proof, messageType: what, proven: toSignableDecision(requestId, decision) },
    times,
    deps,
  );
  if (!author.ok) return { ...author, outcome: author.outcome === 'Unproven' ? 'NotAnApprover' : author.outcome };
  const { principal: _principal, ...verified } = author;
  return verified;
}

/** Returns an error if a field that the proof covers is missing. */
function validateFieldsNeededForProof(decision: VerifyInput['decision']): string | undefined {
  const missing = (['digest', 'decisionId'] as const).find((field) => decision[field] === undefined);
  return (
    missing &&
    `The decision has a proof, but no ${missing}. Add the ${missing} that was signed: it is in the output of "mandate prove".`
  );
}

function createInvalidResult(message: string): AuthorVerification {
  return { ok: false, outcome: 'Invalid', message };
}
