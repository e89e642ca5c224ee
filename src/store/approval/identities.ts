import { isDeepStrictEqual } from 'node:util';
import { sql, type Kysely, type Transaction } from 'kysely';
import type { Principal } from '../../contract/approval/principal.ts';
import { GITHUB_ISSUER } from '../../contract/github-login.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';
import {
  createPrincipalFact,
  findOtherActiveEmailHolder,
  addToGroups,
  findPrincipal,
  recordPrincipalChange,
  sortUnique,
  type Changer,
} from './principals.ts';

/** A person's account at a sign-in provider. */
export interface Identity {
  readonly issuer: string;
  /** The provider's id for the person, which is never reused. */
  readonly subject: string;
  /** The id for a new person. Undefined if the provider sends nothing suitable. */
  readonly id: string | undefined;
  /** The e-mail address that the provider has verified, or null. */
  readonly email: string | null;
  /** All groups of the person. Undefined if the provider does not send them. */
  readonly groups: readonly string[] | undefined;
}

export type Identified =
  | { readonly outcome: 'identified'; readonly principal: Principal }
  /** No person matches, the id is taken, or the person is disabled. */
  | { readonly outcome: 'unknown' | 'id_taken' | 'disabled' };

type Account = Pick<Identity, 'issuer' | 'subject'>;

export type Linked = 'linked' | 'unknown_person' | 'subject_taken' | 'person_taken';

/** The accounts of people at sign-in providers and on GitHub. */
export function createIdentities(database: Database) {
  return {
    /**
     * Finds a person by the provider's subject. On the first sign-in, links the person with the verified address or adds
     * a new person. Never links a person who has another subject. Updates the groups, and records every change in the
     * ledger.
     */
    upsertPerson: (identity: Identity, { mayAdd, time }: { mayAdd: boolean; time: string }): Promise<Identified> =>
      database.write(async (tx) => {
        const { issuer, subject } = identity;
        await database.lockLedger(tx);
        const link = await findOwner(tx, identity);
        const known =
          link === undefined ? await findUnlinkedPersonByEmail(tx, identity) : await findPrincipal(tx, link);
        if (known !== undefined && known.disabledAt !== null) return { outcome: 'disabled' };
        if (known === undefined && identity.id !== undefined && (await findPrincipal(tx, identity.id)) !== undefined)
          return { outcome: 'id_taken' };
        if (known === undefined && (!mayAdd || identity.id === undefined)) return { outcome: 'unknown' };

        const before = known ?? (await addPersonWithoutTakenEmail(tx, { ...identity, id: identity.id ?? '' }, time));
        const principal = { ...before, groups: sortUnique(identity.groups ?? before.groups) };
        if (link === undefined)
          await tx.insertInto('identities').values({ issuer, subject, principal: principal.id }).execute();
        const isChanged = !isDeepStrictEqual(principal.groups, before.groups);
        if (isChanged) {
          await tx.deleteFrom('principal_groups').where('principal', '=', principal.id).execute();
          await addToGroups(tx, principal.id, principal.groups);
          const join = principal.groups.filter((group) => !before.groups.includes(group));
          const leave = before.groups.filter((group) => !principal.groups.includes(group));
          await recordPrincipalChange(database, tx, principal, { join, leave }, { by: issuer, time });
        }
        const change =
          known === undefined ? 'added' : link === undefined ? 'linked' : isChanged ? 'changed' : undefined;
        if (change !== undefined)
          await appendFacts(database, tx, [createPrincipalFact(principal, change, { by: issuer, time }, { subject })]);
        return { outcome: 'identified', principal };
      }),

    /** Links an account to a person, who can have one account at a sign-in provider and any number on GitHub. */
    linkAccount: ({ issuer, subject }: Account, person: string, changer: Changer): Promise<Linked> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const principal = await findPrincipal(tx, person);
        if (principal?.kind !== 'person') return 'unknown_person';
        const linked = await tx
          .selectFrom('identities')
          .selectAll()
          .where('issuer', '=', issuer)
          .where((where) => where.or([where('subject', '=', subject), where('principal', '=', person)]))
          .execute();
        if (linked.some((each) => each.subject === subject && each.principal === person)) return 'linked';
        if (linked.some((each) => each.subject === subject)) return 'subject_taken';
        if (linked.length > 0 && issuer !== GITHUB_ISSUER) return 'person_taken';
        await tx.insertInto('identities').values({ issuer, subject, principal: person }).execute();
        await appendFacts(database, tx, [createPrincipalFact(principal, 'linked', changer, { issuer, subject })]);
        await recordLink(database, tx, { issuer, subject }, person, changer, true);
        return 'linked';
      }),

    /** Returns false if the person does not have this account. */
    unlinkAccount: ({ issuer, subject }: Account, person: string, changer: Changer): Promise<boolean> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const principal = await findPrincipal(tx, person);
        if (principal === undefined || (await findOwner(tx, { issuer, subject })) !== person) return false;
        await tx.deleteFrom('identities').where('issuer', '=', issuer).where('subject', '=', subject).execute();
        await appendFacts(database, tx, [createPrincipalFact(principal, 'unlinked', changer, { issuer, subject })]);
        await recordLink(database, tx, { issuer, subject }, person, changer, false);
        return true;
      }),

    /** Returns the accounts with which a person can sign in, which excludes GitHub logins. */
    listSignInAccounts: (person: string): Promise<Account[]> =>
      database.read((db) =>
        db
          .selectFrom('identities')
          .select(['issuer', 'subject'])
          .where('principal', '=', person)
          .where('issuer', '!=', GITHUB_ISSUER)
          .orderBy('issuer')
          .execute(),
      ),

    /** Returns the id of the person who has an account. */
    findPerson: (account: Account): Promise<string | undefined> => database.read((db) => findOwner(db, account)),
  };
}

function recordLink(
  database: Database,
  tx: Transaction<Tables>,
  { issuer, subject: account }: Account,
  id: string,
  { by, time }: Changer,
  isLifted: boolean,
): Promise<void> {
  return database.recordRestriction(tx, { subject: { kind: 'account', id, issuer, account }, isLifted, by, time });
}

async function findOwner(db: Kysely<Tables>, { issuer, subject }: Account): Promise<string | undefined> {
  const link = await db
    .selectFrom('identities')
    .select('principal')
    .where('issuer', '=', issuer)
    .where('subject', '=', subject)
    .executeTakeFirst();
  return link?.principal;
}

/** Includes disabled people, so that they are not added again as new people. */
async function findUnlinkedPersonByEmail(
  tx: Transaction<Tables>,
  { issuer, email }: Identity,
): Promise<Principal | undefined> {
  if (email === null) return undefined;
  const holders = await tx
    .selectFrom('principals')
    .select(['id', 'disabledAt'])
    .where(sql<string>`lower(email)`, '=', email.toLowerCase())
    .execute();
  const holder = (holders.find(({ disabledAt }) => disabledAt === null) ?? holders[0])?.id;
  if (holder === undefined) return undefined;
  const other = await tx
    .selectFrom('identities')
    .select('subject')
    .where('issuer', '=', issuer)
    .where('principal', '=', holder)
    .executeTakeFirst();
  const principal = await findPrincipal(tx, holder);
  return other === undefined && principal?.kind === 'person' ? principal : undefined;
}

async function addPersonWithoutTakenEmail(
  tx: Transaction<Tables>,
  { id, email: given, issuer }: Identity & { readonly id: string },
  time: string,
): Promise<Principal> {
  const isTaken = (await findOtherActiveEmailHolder(tx, { id, email: given, disabledAt: null })) !== undefined;
  const email = isTaken ? null : given;
  const row = { id, kind: 'person' as const, email, createdAt: time, disabledAt: null, signedUpWith: issuer };
  await tx.insertInto('principals').values(row).execute();
  return { ...row, groups: [] };
}
