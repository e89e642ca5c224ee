import { authenticateAuthor } from '../../activities/approval/author.ts';
import { MandateError } from '../../client/error.ts';
import type { Operation } from '../../contract/api.ts';
import { AGENT_KEY_PREFIX, parsePersonalToken, parseTokenProof } from '../../policy/approval/token.ts';
import {
  missingPermissionText,
  roleOf,
  toTrustedUnregisteredPerson,
  type RolePermission,
  type Role,
  type Roles,
} from '../../policy/roles.ts';
import type { Store } from '../../store/open.ts';
import { findStartKeyHolder, START_KEY_LIMIT } from './start-key.ts';

/** The authenticated caller of the API. */
export interface Caller {
  readonly id: string;
  readonly groups: readonly string[];
  readonly role: Role;
  readonly hasStartKey?: true;
}

// Enough for a script's run time and clock skew, but limits the use of a stolen proof.
const LIFE_MS = 15 * 60_000;

const HOW = 'send the header "Authorization: Bearer PROOF", where PROOF is the output of `mandate prove access`';

/** Throws unless the caller may use the operation. */
export function requireAccess(caller: Caller, operation: Operation, options: Roles & { readonly store: Store }): void {
  const { method, operators, owners, startKeys } = operation;
  if (caller.hasStartKey && !startKeys) throw new MandateError('NotSignedIn', `${START_KEY_LIMIT}.`);
  const isOwner = owners === true && (options.store.visibility?.owned.length ?? 0) > 0;
  requirePermission(caller, method === 'get' ? 'read' : operators === true && !isOwner ? 'operate' : 'decide', options);
}

/** Throws `NotAllowed` if the caller lacks the permission. */
export function requirePermission({ role }: Caller, act: RolePermission, roles: Roles): void {
  const refusal = missingPermissionText(act, role, roles);
  if (refusal !== undefined) throw new MandateError('NotAllowed', refusal);
}

/**
 * Authenticates a caller by a start key, or by a proof made with a personal token, which itself is never sent. Cookies
 * are ignored, so that other sites cannot use a browser's session. Throws `NotSignedIn`.
 */
export async function authenticateCaller(
  authorization: string | undefined,
  options: Roles & { readonly store: Store },
): Promise<Caller> {
  const [, given = ''] = /^Bearer +(\S+)$/i.exec(authorization ?? '') ?? [];
  if (given === '') throw new MandateError('NotSignedIn', `Not signed in: ${HOW}.`);
  if (given.startsWith(AGENT_KEY_PREFIX)) {
    const id = await findStartKeyHolder(given, options.store);
    if (id !== undefined) return { id, groups: [], role: 'person', hasStartKey: true };
    throw new MandateError(
      'NotSignedIn',
      `This isn't a start key of this Mandate. An agent key can only ask about calls and report their outcomes. To act as a person, ${HOW}.`,
    );
  }
  if (given.startsWith('mdt_')) {
    const id = parsePersonalToken(given)?.id ?? 'ID';
    throw new MandateError(
      'NotSignedIn',
      `Never send your personal token to the API: anyone who reads it can act as you. Instead, ${HOW}. Revoke the sent token with: mandate tokens revoke ${id}`,
    );
  }
  const now = Date.now();
  const proof = parseTokenProof(given);
  if (proof !== undefined && proof.timeMs < now - LIFE_MS) {
    throw new MandateError(
      'NotSignedIn',
      `The proof of identity in the Authorization header is older than 15 minutes and has expired: it is dated ${new Date(proof.timeMs).toISOString()}, and the server's clock shows ${new Date(now).toISOString()}. If the proof is new, correct the clock of your machine or of the server. Otherwise create a new proof with: mandate prove access`,
    );
  }
  const author = await authenticateAuthor(
    { proof: given, proven: { to: 'api' }, messageType: 'request' },
    { createdAtMs: now - LIFE_MS, arrivedAtMs: now },
    { store: options.store, trustNamespace: false },
  );
  if (!author.ok) throw new MandateError('NotSignedIn', author.message);
  const { by: id, principal } = author;
  const holder = principal ?? toTrustedUnregisteredPerson(id);
  return { id, groups: holder.groups, role: roleOf(holder, options) };
}
