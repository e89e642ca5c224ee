import { INVITATION_LABEL, type Principal } from '../../contract/approval/principal.ts';
import type { ProvenBy } from '../../contract/approval/proof.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import {
  validateProofTime,
  PROOF_RULE,
  parseTokenProof,
  type Proven,
  type Times,
} from '../../policy/approval/token.ts';
import type { Store } from '../../store/open.ts';
import type { StoredToken } from '../../store/approval/tokens.ts';
import { isValidProof } from './decision-proof.ts';

export interface AuthorDeps {
  readonly store: Pick<Store, 'principals' | 'tokens'>;
  /** Whether messages count without proof, because everyone with access to the namespace is trusted. */
  readonly trustNamespace: boolean;
}

/** The authenticated author, or the reason why authentication failed. */
export type AuthenticationResult = (
  | { readonly ok: true; readonly by: string; readonly principal?: Principal; readonly provenBy: ProvenBy }
  | { readonly ok: false; readonly outcome: 'Unproven' | 'Invalid'; readonly message: string }
) & {
  /** Set if the token's owner signed exactly this message. Such a proof is used up even if the message is refused. */
  readonly genuine?: true;
};

/** A message with its claimed author and proof, the data that the proof must cover, and its name in error messages. */
interface AuthorClaim {
  readonly by?: string | undefined;
  readonly proof?: string | undefined;
  readonly proven: Proven | undefined;
  readonly messageType: string;
}

/**
 * Authenticates an author by a proof made with a personal token, or by name if the namespace is trusted. Rejects the
 * message in case of doubt.
 */
export async function authenticateAuthor(
  claim: AuthorClaim,
  times: Times,
  deps: AuthorDeps,
): Promise<AuthenticationResult> {
  const { by, proof: given, messageType } = claim;
  if (given !== undefined) return authenticateByToken({ ...claim, proof: given }, times, deps);
  if (by === undefined)
    return createInvalidResult(`The ${messageType} isn't signed, and doesn't say who sent it. ${HOW_TO_PROVE}`);
  if (!deps.trustNamespace)
    return createUnprovenResult(
      `The ${messageType} isn't signed, so Mandate can't verify that it's from ${by}. ${HOW_TO_PROVE}`,
    );
  const principal = await deps.store.principals.get(by);
  const fault = principal && validateActivePerson(principal);
  return fault === undefined
    ? { ok: true, by, provenBy: { kind: 'namespace' }, ...omitUndefined({ principal }) }
    : createUnprovenResult(fault);
}

async function authenticateByToken(
  { by, proof: given, proven, messageType }: AuthorClaim & { readonly proof: string },
  times: Times,
  { store }: AuthorDeps,
): Promise<AuthenticationResult> {
  const proof = parseTokenProof(given);
  if (proof === undefined) return createInvalidResult(`The proof does not match this ${messageType}. ${PROOF_RULE}`);
  const token = await store.tokens.get(proof.token);
  if (token === undefined) return createUnprovenResult(`Token ${proof.token} not found. ${OTHER_TOKEN}`);
  // A revoked or expired token never becomes valid again, so its proofs need not be remembered.
  const lost = validateToken(token, new Date(times.arrivedAtMs).toISOString());
  if (lost !== undefined) return createUnprovenResult(lost);
  const { id, principal: owner } = token;
  if (token.label === INVITATION_LABEL)
    return createUnprovenResult(`Token ${id} is an invitation. Open its link in a browser to get your personal token.`);
  const isGenuine = proven !== undefined && isValidProof(proof, proven, token.publicKey);
  const genuine = isGenuine ? { genuine: true as const } : {};
  const principal = await store.principals.get(owner);
  const fault = validateTokenOwner(token, principal);
  if (fault !== undefined) return { ...createUnprovenResult(fault), ...genuine };
  if (!isGenuine) return createInvalidResult(`The proof does not match this ${messageType}. ${PROOF_RULE}`);
  if (by !== undefined && by !== owner) {
    const message = `The field "by" names ${by}, but the ${messageType} was signed with a token of ${owner}. Use a token of ${by}, or leave out "by".`;
    return { ...createInvalidResult(message), ...genuine };
  }
  const late = validateProofTime(proof.timeMs, times, messageType);
  if (late !== undefined) return { ...createInvalidResult(late), ...genuine };
  return { ok: true, by: owner, provenBy: { kind: 'token', token: id }, ...omitUndefined({ principal }), ...genuine };
}

export function validateToken({ id, revokedAt, expiresAt }: StoredToken, arrivedAt: string): string | undefined {
  if (revokedAt !== null) return `Token ${id} was revoked at ${revokedAt}. ${OTHER_TOKEN}`;
  return expiresAt <= arrivedAt ? `Token ${id} expired at ${expiresAt}. ${OTHER_TOKEN}` : undefined;
}

export function validateTokenOwner({ id }: StoredToken, owner: Principal | undefined): string | undefined {
  return owner === undefined ? `The owner of token ${id} was not found. ${OTHER_TOKEN}` : validateActivePerson(owner);
}

function validateActivePerson({ id, kind, disabledAt }: Principal): string | undefined {
  if (kind !== 'person') return `${id} isn't a person, and only people can decide. Use the name or token of a person.`;
  if (disabledAt === null) return undefined;
  return `The user ${id} was disabled at ${disabledAt}. An operator can enable them with: mandate people enable ${id}`;
}

const HOW_TO_PROVE =
  'Set MANDATE_TOKEN to your own token for `mandate` commands, or send a proof made with `mandate prove`.';
const OTHER_TOKEN = 'Ask an operator for a new token, created with: mandate tokens create PERSON';

function createUnprovenResult(message: string): AuthenticationResult {
  return { ok: false, outcome: 'Unproven', message };
}

function createInvalidResult(message: string): AuthenticationResult {
  return { ok: false, outcome: 'Invalid', message };
}
