import type { Config } from '../../config/config.ts';
import type { Principal, TokenRecord } from '../../contract/approval/principal.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';
import { withOptionalStore } from '../access/store.ts';

type TokenState = 'valid' | 'expired' | 'revoked' | 'owner disabled' | 'owner is an agent';

/** Returns whether decisions with this token count, or why not. */
export function getTokenState(token: TokenRecord, owner: Principal | undefined, now: string): TokenState {
  if (token.revokedAt !== null) return 'revoked';
  if (token.expiresAt <= now) return 'expired';
  if (owner?.kind !== 'person') return 'owner is an agent';
  return owner.disabledAt === null ? 'valid' : 'owner disabled';
}

/** The database's record of `MANDATE_TOKEN`. */
export interface PossiblyUnknownToken {
  readonly id: string;
  /** Undefined if the token or the database does not exist. */
  readonly known: { readonly owner: string; readonly state: TokenState } | undefined;
}

/** Finds the owner and the state of `MANDATE_TOKEN`. */
export async function findConfiguredToken(config: Config): Promise<PossiblyUnknownToken> {
  const id = parsePersonalToken(config.token ?? '')?.id ?? '';
  const known = await withOptionalStore(config, async ({ tokens, principals }) => {
    const token = await tokens.get(id);
    if (token === undefined) return undefined;
    const owner = await principals.get(token.principal);
    return { owner: token.principal, state: getTokenState(token, owner, new Date().toISOString()) };
  });
  return { id, known };
}
