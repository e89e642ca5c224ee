import type { RunOrderAnswer, IncomingOrder } from '../../contract/run/order.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { Proven, Times } from '../../policy/approval/token.ts';
import {
  missingPermissionText,
  roleOf,
  toTrustedUnregisteredPerson,
  type RoleHolder,
  type RolePermission,
  type Roles,
} from '../../policy/roles.ts';
import { authenticateAuthor, type AuthorDeps } from '../approval/author.ts';

/** Dependencies for verifying that an author is an operator. */
export type OperatorDeps = AuthorDeps & Roles;

export type OrderVerification = (
  | { readonly ok: true; readonly by: string }
  // `by` is set if the author is known, but lacks the permission.
  | ({ readonly ok: false; readonly by?: string } & Pick<RunOrderAnswer, 'outcome' | 'message'>)
) & {
  /** The proof if it was valid for this order. It is then used up, even if the order was refused. */
  readonly genuine?: string;
};

export type OrderRefusal = Extract<OrderVerification, { ok: false }>;

/**
 * Verifies that an operator is the author. `proven` is what the proof must cover. `permissionFor` returns the
 * permission that a person needs if others than operators may also do it.
 */
export async function verifyOperator(
  { by, proof }: Pick<IncomingOrder, 'by' | 'proof'>,
  proven: Proven | undefined,
  times: Times,
  deps: OperatorDeps,
  permissionFor: (person: RoleHolder) => RolePermission | Promise<RolePermission> = () => 'operate',
): Promise<OrderVerification> {
  const author = await authenticateAuthor({ by, proof, proven, messageType: 'command' }, times, deps);
  const genuine = author.genuine === true ? omitUndefined({ genuine: proof }) : {};
  if (!author.ok) {
    const { outcome, message } = author;
    return { ok: false, outcome: outcome === 'Unproven' ? 'NotAnOperator' : outcome, message, ...genuine };
  }
  const person = author.principal ?? toTrustedUnregisteredPerson(author.by);
  const role = roleOf(person, deps);
  const message = missingPermissionText(role === 'operator' ? 'operate' : await permissionFor(person), role, deps);
  if (message === undefined) return { ok: true, by: author.by, ...genuine };
  return { ok: false, outcome: 'NotAnOperator', message, by: author.by, ...genuine };
}
