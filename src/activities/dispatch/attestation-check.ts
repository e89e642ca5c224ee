import { Attestation, type AttestationStatement, type NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { checkAttestationTerms } from '../../policy/dispatch/non-delegable.ts';
import type { Store } from '../../store/open.ts';
import { isSignedByFounder, type FounderKeys } from './founder-keys.ts';

// Longer than an attestation is valid, so that the error can mention an expired one.
const LOOK_BACK_MS = 3_600_000;

export interface AttestationsCheck {
  readonly store: Pick<Store, 'attestations'>;
  readonly founderKeys: FounderKeys;
  /** The digest of the action. */
  readonly digest: string;
  /** The restricted classes. Each needs a separate attestation. */
  readonly classes: readonly NonDelegable[];
  /** The draft. Attestations that it has used stay valid for it until they expire. */
  readonly draftId?: string;
  readonly nowMs: number;
}

export type AttestationsResult =
  | {
      readonly ok: true;
      /** The attestations that the claim uses up. */
      readonly use: readonly string[];
      readonly statements: readonly AttestationStatement[];
    }
  | { readonly ok: false; readonly missing: readonly NonDelegable[]; readonly why: string };

/**
 * Finds a valid attestation of the action for each class, without using it up. Ignores attestations that no founder's
 * key has signed or whose row was changed.
 */
export async function findRequiredAttestations(check: AttestationsCheck): Promise<AttestationsResult> {
  const found = new Map<NonDelegable, AttestationStatement | undefined>();
  const faults: string[] = [];
  for (const scope of new Set(check.classes)) found.set(scope, await findValidAttestation(scope, check, faults));

  const statements = [...found.values()].filter((statement) => statement !== undefined);
  if (statements.length === found.size) return { ok: true, use: statements.map(({ id }) => id), statements };
  const missing = [...found.keys()].filter((scope) => found.get(scope) === undefined);
  return { ok: false, missing, why: explainMissingAttestations(check, missing, faults) };
}

async function findValidAttestation(
  scope: NonDelegable,
  { store, founderKeys, digest, draftId, nowMs }: AttestationsCheck,
  faults: string[],
): Promise<AttestationStatement | undefined> {
  const since = new Date(nowMs - LOOK_BACK_MS).toISOString();
  for (const { id, usedBy, ...stored } of await store.attestations.listAttestations({ digest, scope, since })) {
    const read = Attestation.safeParse({ statement: stored.statement, signature: stored.signature });
    if (!read.success || read.data.statement.id !== id || !isSignedByFounder(read.data, founderKeys)) {
      faults.push(`attestation ${id} is not signed with a key of its founder in MANDATE_FOUNDER_KEYS`);
      continue;
    }
    const { statement } = read.data;
    const verdict = checkAttestationTerms({ statement, scope, digest, usedBy, draftId, nowMs });
    if (verdict.ok) return statement;
    faults.push(`attestation ${id} is not valid: ${verdict.reason}`);
  }
  return undefined;
}

function explainMissingAttestations(
  { digest, founderKeys }: AttestationsCheck,
  missing: readonly NonDelegable[],
  faults: string[],
): string {
  const given = faults.length === 0 ? 'none exists' : faults.slice(0, 3).join('; ');
  const means =
    founderKeys.length === 0
      ? ' First create a key with "mandate attest keygen --as NAME --out FILE", and set MANDATE_FOUNDER_KEYS on the executor to the value that it prints.'
      : '';
  const commands = missing.map(
    (scope) => `mandate attest --digest ${digest} --scope ${scope} --evidence WHERE --key FILE --as NAME`,
  );
  return `The action is restricted (${missing.join(', ')}) and needs an attestation of a founder (a person with a key in MANDATE_FOUNDER_KEYS), but ${given}.${means} A founder creates an attestation, valid for 15 minutes, with: ${commands.join('; ')}`;
}
