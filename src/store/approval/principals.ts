import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { sql, type ExpressionOrFactory, type Kysely, type SqlBool, type Transaction } from 'kysely';
import type { Principal } from '../../contract/approval/principal.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import type { LedgerFact } from '../../contract/ledger.ts';
import type { RecordedRestriction } from '../../policy/restriction.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';

/** The author and the time of a change (ISO 8601, UTC). */
export interface Changer {
  readonly by: string;
  readonly time: string;
}

type NewPrincipal = Pick<Principal, 'id' | 'kind' | 'groups' | 'email'> & Partial<Pick<Principal, 'signedUpWith'>>;

/** The changed fields. Missing fields stay unchanged. */
export interface PrincipalChange {
  readonly join?: readonly string[];
  readonly leave?: readonly string[];
  readonly email?: string | null;
  readonly active?: boolean;
}

/** An address belongs to at most one active principal, so that a reply from it has one author. */
interface EmailTaken {
  readonly outcome: 'email_taken';
  readonly holder: string;
}

export type PrincipalAdded = { readonly outcome: 'added' | 'id_taken'; readonly principal: Principal } | EmailTaken;

export type PrincipalChanged =
  | { readonly outcome: 'changed' | 'unchanged'; readonly principal: Principal }
  | { readonly outcome: 'unknown' | 'too_many_groups' }
  | EmailTaken;

/** The ledger run with all changes of people and tokens. */
const PRINCIPALS_RUN = 'principals';

export const MAX_GROUPS = 100;

/**
 * The known people and agents. Every change is in the ledger, in the run `principals`. Principals are disabled, never
 * deleted.
 */
export type Principals = ReturnType<typeof createPrincipals>;

export function createPrincipals(database: Database) {
  const list = (): Promise<Principal[]> => database.read((db) => readPrincipals(db));
  return {
    add(
      { id, kind, groups, email, signedUpWith = null }: NewPrincipal,
      { by, time }: Changer,
    ): Promise<PrincipalAdded> {
      const principal: Principal = {
        id,
        kind,
        groups: sortUnique(groups),
        email,
        createdAt: time,
        disabledAt: null,
        signedUpWith,
      };
      return database.write(async (tx) => {
        await database.lockLedger(tx);
        const existing = await findPrincipal(tx, id);
        if (existing !== undefined) {
          // If the response to a commit was lost, the repeated transaction finds the row that it added.
          return { outcome: isDeepStrictEqual(existing, principal) ? 'added' : 'id_taken', principal: existing };
        }
        const holder = await findOtherActiveEmailHolder(tx, principal);
        if (holder !== undefined) return { outcome: 'email_taken', holder };
        await tx
          .insertInto('principals')
          .values({ id, kind, email, createdAt: time, disabledAt: null, signedUpWith })
          .execute();
        await addToGroups(tx, id, principal.groups);
        await appendFacts(database, tx, [createPrincipalFact(principal, 'added', { by, time })]);
        return { outcome: 'added', principal };
      });
    },

    /** The kind of a principal never changes. */
    update: (id: string, change: PrincipalChange, changer: Changer): Promise<PrincipalChanged> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const before = await findPrincipal(tx, id);
        if (before === undefined) return { outcome: 'unknown' };
        const after = applyPrincipalChange(before, change, changer.time);
        if (after.groups.length > MAX_GROUPS) return { outcome: 'too_many_groups' };
        const isSame = JSON.stringify(after) === JSON.stringify(before);
        const holder = isSame ? undefined : await findOtherActiveEmailHolder(tx, after);
        if (holder !== undefined) return { outcome: 'email_taken', holder };
        await recordPrincipalChange(database, tx, after, change, changer);
        if (isSame) return { outcome: 'unchanged', principal: before };
        await tx
          .updateTable('principals')
          .set({ email: after.email, disabledAt: after.disabledAt })
          .where('id', '=', id)
          .execute();
        await tx.deleteFrom('principal_groups').where('principal', '=', id).execute();
        await addToGroups(tx, id, after.groups);
        await appendFacts(database, tx, [createPrincipalFact(after, classifyPrincipalChange(before, after), changer)]);
        // Otherwise, enabling the person again would also sign in a lost phone.
        if (after.disabledAt !== null) await revokeSessionsOf(database, tx, id, changer);
        return { outcome: 'changed', principal: after };
      }),

    /** Includes disabled principals. */
    get: (id: string): Promise<Principal | undefined> => database.read((db) => findPrincipal(db, id)),

    /** Returns those that exist, by their IDs. */
    async getMany(ids: readonly string[]): Promise<Map<string, Principal>> {
      const found = await database.read((db) => findPrincipals(db, ids));
      return new Map(found.map((principal) => [principal.id, principal]));
    },

    /** Ordered by id, including disabled principals. */
    list,

    /** Returns the active people of each group, ordered by id. Groups without members have an empty list. */
    async mapGroupsToActivePeople(groups: readonly string[]): Promise<Map<string, string[]>> {
      const active = (await list()).filter(({ kind, disabledAt }) => kind === 'person' && disabledAt === null);
      return new Map(
        groups.map((group) => [group, active.filter((each) => each.groups.includes(group)).map(({ id }) => id)]),
      );
    },
  };
}

/** Records what was ordered, also if it changes nothing: a restored database may lack a later permission. */
export async function recordPrincipalChange(
  database: Database,
  tx: Transaction<Tables>,
  { id, kind, groups }: Principal,
  { active, email, join = [], leave = [] }: PrincipalChange,
  { by, time }: Changer,
): Promise<void> {
  const record = (restriction: Omit<RecordedRestriction, keyof Changer>): Promise<void> =>
    database.recordRestriction(tx, { ...restriction, by, time });
  if (active !== undefined)
    await record({ subject: { kind: kind === 'person' ? 'person' : 'keyHolder', id }, isLifted: active });
  if (email !== undefined) await record({ subject: { kind: 'email', id }, emailDigest: toEmailDigest(email) });
  for (const group of new Set([...join, ...leave]))
    await record({ subject: { kind: 'group', id, group }, isLifted: groups.includes(group) });
}

/** Revokes the tokens that match, so that a restored backup does not bring them back. */
export async function revokeTokens(
  database: Database,
  tx: Transaction<Tables>,
  matches: ExpressionOrFactory<Tables, 'tokens', SqlBool>,
  { by, time }: Changer,
): Promise<void> {
  const ended = await tx
    .updateTable('tokens')
    .set({ revokedAt: time })
    .where(matches)
    .where('revokedAt', 'is', null)
    .returning(['id', 'principal'])
    .execute();
  if (ended.length === 0) return;
  const facts = ended.map(({ id, principal }) => createPeopleFact('token.revoked', time, { token: id, principal, by }));
  await appendFacts(database, tx, facts);
  for (const { id } of ended) await database.recordRestriction(tx, { subject: { kind: 'token', id }, by, time });
}

function revokeSessionsOf(
  database: Database,
  tx: Transaction<Tables>,
  person: string,
  changer: Changer,
): Promise<void> {
  const sessions = tx.selectFrom('sessions').select('token').where('person', '=', person);
  return revokeTokens(
    database,
    tx,
    (token) => token.and([token('id', 'in', sessions), token('expiresAt', '>', changer.time)]),
    changer,
  );
}

export function toEmailDigest(email: string | null): string {
  return sha256Hex(email?.toLowerCase() ?? '');
}

export async function findPrincipal(db: Kysely<Tables>, id: string): Promise<Principal | undefined> {
  return (await findPrincipals(db, [id]))[0];
}

async function findPrincipals(db: Kysely<Tables>, ids: readonly string[]): Promise<Principal[]> {
  // Ids from outside may contain NUL characters, which PostgreSQL rejects.
  const storable = ids.filter((id) => !id.includes('\0'));
  return storable.length === 0 ? [] : readPrincipals(db, storable);
}

export async function findActivePersonEmail(
  principals: Pick<Principals, 'get'>,
  person: string,
): Promise<string | undefined> {
  const found = await principals.get(person);
  return found?.kind === 'person' && found.disabledAt === null ? (found.email ?? undefined) : undefined;
}

async function readPrincipals(db: Kysely<Tables>, ids?: readonly string[]): Promise<Principal[]> {
  const rows = await db
    .selectFrom('principals')
    .leftJoin('principal_groups', 'principal_groups.principal', 'principals.id')
    .select(['id', 'kind', 'email', 'createdAt', 'disabledAt', 'signedUpWith', 'groupName'])
    .$if(ids !== undefined, (query) => query.where('id', 'in', ids ?? []))
    .execute();
  const byId = new Map<string, Principal>();
  for (const { groupName, ...row } of rows) {
    const groups = [...(byId.get(row.id)?.groups ?? []), ...(groupName === null ? [] : [groupName])];
    byId.set(row.id, { ...row, groups: sortUnique(groups) });
  }
  // Sorted here, because PostgreSQL would use the locale of the database.
  return [...byId.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
}

export async function findOtherActiveEmailHolder(
  tx: Transaction<Tables>,
  { id, email, disabledAt }: Pick<Principal, 'id' | 'email' | 'disabledAt'>,
): Promise<string | undefined> {
  if (email === null || disabledAt !== null) return undefined;
  const row = await tx
    .selectFrom('principals')
    .select('id')
    .where(sql<string>`lower(email)`, '=', email.toLowerCase())
    .where('disabledAt', 'is', null)
    .where('id', '!=', id)
    .executeTakeFirst();
  return row?.id;
}

export async function addToGroups(
  tx: Transaction<Tables>,
  principal: string,
  groups: readonly string[],
): Promise<void> {
  if (groups.length === 0) return;
  await tx
    .insertInto('principal_groups')
    .values(groups.map((name) => ({ principal, groupName: name })))
    .execute();
}

function applyPrincipalChange(before: Principal, change: PrincipalChange, deactivatedAt: string): Principal {
  const { join: joined = [], leave = [], email = before.email, active = before.disabledAt === null } = change;
  return {
    ...before,
    groups: sortUnique([...before.groups, ...joined].filter((group) => !leave.includes(group))),
    email,
    disabledAt: active ? null : (before.disabledAt ?? deactivatedAt),
  };
}

function classifyPrincipalChange(before: Principal, after: Principal): string {
  if (before.disabledAt === after.disabledAt) return 'changed';
  return after.disabledAt === null ? 'enabled' : 'disabled';
}

export function createPrincipalFact(
  principal: Principal,
  change: string,
  { by, time }: Changer,
  details: LedgerFact['body'] = {},
): LedgerFact {
  const { id, kind, groups, email, disabledAt } = principal;
  const body = { principal: id, change, kind, groups, email, active: disabledAt === null, by, ...details };
  return createPeopleFact('principal.changed', time, body);
}

export function createPeopleFact(type: LedgerFact['type'], time: string, body: LedgerFact['body']): LedgerFact {
  return { entryId: `${PRINCIPALS_RUN}/${randomUUID()}`, run: PRINCIPALS_RUN, agent: null, type, time, body };
}

export function sortUnique(names: readonly string[]): string[] {
  return [...new Set(names)].sort();
}
