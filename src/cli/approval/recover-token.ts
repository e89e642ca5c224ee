import { roleOf } from '../../policy/roles.ts';
import type { NewToken, TokenIssued } from '../../store/approval/tokens.ts';
import type { Store } from '../../store/open.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { findLoginName } from '../access/current-user.ts';
import { readEffectiveAccessSettings } from '../access/operator.ts';
import { CommandError, EXIT } from '../errors.ts';
import { listRemainingAccess, type RemainingAccess } from './remaining-access.ts';

export interface TokenCreation {
  readonly issued: TokenIssued;
  /** Set after a recovery. */
  readonly remainingAccess?: readonly RemainingAccess[];
}

/** Issues a token to an operator without asking for a proof. Whoever can write to the database could add one anyway. */
export async function recoverToken(token: NewToken, time: string, store: Store): Promise<TokenCreation> {
  const roles = await readEffectiveAccessSettings(store);
  const people = await store.principals.list();
  const active = people.filter(({ kind, disabledAt }) => kind === 'person' && disabledAt === null);
  const operators = active.filter((person) => roleOf(person, roles) === 'operator').map(({ id }) => id);
  const owner = active.find(({ id }) => id === token.principal);
  if (owner === undefined || !operators.includes(owner.id)) {
    throw new CommandError(
      'NotAnOperator',
      `No token was created, because ${quoteInvalidValue(token.principal)} is not an active operator.`,
      {
        exitCode: EXIT.denied,
        given: token.principal,
        hint: 'Use --recover for an operator, who can then create tokens for others. List operators with: mandate people',
      },
    );
  }
  const remainingAccess = await listRemainingAccess(owner, token.id, store);
  const systemUser = findLoginName() ?? null;
  const issued = await store.tokens.issueToActivePerson(token, { by: null, time, systemUser, operators });
  return { issued, remainingAccess };
}
