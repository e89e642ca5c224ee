import type { Kysely } from 'kysely';
import type { PrincipalKind, TokenRecord } from '../../contract/approval/principal.ts';
import type { LedgerFact } from '../../contract/ledger.ts';
import { readStartPublicKey } from '../../policy/approval/token.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';
import { createPeopleFact, findPrincipal, revokeTokens, type Changer } from './principals.ts';
import { getSessionEnd } from './login-sessions.ts';

/** Contains the public key, which can only verify proofs. */
export type StoredToken = Tables['tokens'];

type AgentKey = Pick<StoredToken, 'principal' | 'publicKey' | 'expiresAt' | 'revokedAt'> &
  Pick<Tables['principals'], 'disabledAt'>;

type TokenWithSession = StoredToken & { readonly usedAt: string | null; readonly rememberedSeconds: number | null };

export type NewToken = Omit<StoredToken, 'createdAt' | 'revokedAt'>;
type Issued = 'issued' | 'id_taken' | 'unknown_principal' | 'disabled';
export type TokenIssued = Issued | 'not_a_person';

/** Takes the place of a changer when database access is the only authority, so that no person is named. */
export interface TokenRecovery {
  readonly by: null;
  readonly time: string;
  /** The operating system's name for the user, which isn't the ID of a person. */
  readonly systemUser: string | null;
  /** The people to alert. */
  readonly operators: string[];
}

export type TokenRevoked =
  { readonly outcome: 'revoked' | 'already_revoked'; readonly token: TokenRecord } | { readonly outcome: 'unknown' };

/**
 * Personal tokens, agent keys, start keys, and the tokens of sessions, which expire with their sessions. The ledger
 * records issued and revoked tokens in the run `principals`. The database does not contain their secrets.
 */
export type Tokens = ReturnType<typeof createTokens>;

export function createTokens(database: Database) {
  function issue<OtherKind extends string>(
    token: NewToken,
    issuer: Changer | TokenRecovery,
    kind: PrincipalKind,
    otherKind: OtherKind,
  ): Promise<Issued | OtherKind> {
    const { id, principal, label, publicKey, expiresAt } = token;
    let isIssued = false;
    return database.write(async (tx) => {
      await database.lockLedger(tx);
      const owner = await findPrincipal(tx, principal);
      if (owner === undefined) return 'unknown_principal';
      if (owner.kind !== kind) return otherKind;
      if (owner.disabledAt !== null) return 'disabled';
      const added = await tx
        .insertInto('tokens')
        .values({ id, principal, label, publicKey, createdAt: issuer.time, expiresAt })
        .onConflict((conflict) => conflict.column('id').doNothing())
        .returning('id')
        .execute();
      // If the response to a commit was lost, the repeated transaction finds the row that it added.
      if (added.length === 0) return isIssued ? 'issued' : 'id_taken';
      await appendFacts(database, tx, createIssueFacts(token, issuer));
      isIssued = true;
      return 'issued';
    });
  }

  return {
    issueToActivePerson: (token: NewToken, issuer: Changer | TokenRecovery): Promise<TokenIssued> =>
      issue(token, issuer, 'person', 'not_a_person'),
    issueToAgent: (key: NewToken, changer: Changer): Promise<Issued | 'not_an_agent'> =>
      issue(key, changer, 'agent', 'not_an_agent'),

    /** Includes expired and revoked tokens. */
    async get(id: string): Promise<StoredToken | undefined> {
      const row = await database.read((db) => selectTokensWithSessionUse(db).where('id', '=', id).executeTakeFirst());
      return row && limitToSessionExpiry(row);
    },

    /** Returns an agent's key with the state of its agent, in one statement because each call checks its key. */
    getAgentKey: (id: string): Promise<AgentKey | undefined> =>
      database.read((db) =>
        db
          .selectFrom('tokens')
          .innerJoin('principals', 'principals.id', 'tokens.principal')
          .select(['principal', 'publicKey', 'expiresAt', 'revokedAt', 'disabledAt'])
          .where('tokens.id', '=', id)
          .where('kind', '=', 'agent')
          .executeTakeFirst(),
      ),

    /** Returns all tokens or those of a principal, the oldest first. */
    async list({ principal }: { principal?: string | undefined } = {}): Promise<TokenRecord[]> {
      const found = await database.read((db) =>
        selectTokensWithSessionUse(db)
          .$if(principal !== undefined, (query) => query.where('principal', '=', principal ?? ''))
          .orderBy('createdAt')
          .orderBy('id')
          .execute(),
      );
      return found.map((row) => omitPublicKey(limitToSessionExpiry(row)));
    },

    /** Revokes a token immediately. Its earlier proofs become invalid, and the sessions that it opened end. */
    revokeWithSessions(id: string, { by, time }: Changer): Promise<TokenRevoked> {
      let isRevoked = false;
      return database.write(async (tx) => {
        await database.lockLedger(tx);
        const row = await tx.selectFrom('tokens').selectAll().where('id', '=', id).executeTakeFirst();
        if (row === undefined) return { outcome: 'unknown' };
        const token = omitPublicKey(row);
        if (token.revokedAt !== null) return { outcome: isRevoked ? 'revoked' : 'already_revoked', token };
        const opened = tx.selectFrom('sessions').select('token').where('openedWith', '=', id);
        await revokeTokens(database, tx, (row) => row.or([row('id', '=', id), row('id', 'in', opened)]), { by, time });
        isRevoked = true;
        return { outcome: 'revoked', token: { ...token, revokedAt: time } };
      });
    },
  };
}

/** A recovery also needs `token.issued`, whose public key verifies later decisions. */
function createIssueFacts(
  { id, principal, label, publicKey, expiresAt }: NewToken,
  issuer: Changer | TokenRecovery,
): LedgerFact[] {
  const { by, time } = issuer;
  const issued = createPeopleFact('token.issued', time, { token: id, principal, label, publicKey, expiresAt, by });
  if (issuer.by !== null) return [issued];
  const { systemUser, operators } = issuer;
  return [issued, createPeopleFact('token.recovered', time, { token: id, principal, systemUser, operators })];
}

function selectTokensWithSessionUse(db: Kysely<Tables>) {
  return db
    .selectFrom('tokens')
    .leftJoin('sessions', 'sessions.token', 'tokens.id')
    .selectAll('tokens')
    .select(['usedAt', 'rememberedSeconds']);
}

function limitToSessionExpiry({ usedAt, rememberedSeconds, ...token }: TokenWithSession): StoredToken {
  return usedAt === null ? token : { ...token, expiresAt: getSessionEnd({ ...token, usedAt, rememberedSeconds }) };
}

function omitPublicKey({ publicKey, ...token }: Tables['tokens']): TokenRecord {
  return readStartPublicKey(publicKey) === undefined ? token : { ...token, isStartKey: true };
}
