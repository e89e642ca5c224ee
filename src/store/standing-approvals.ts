import { sql, type Kysely, type RawBuilder, type Transaction } from 'kysely';
import { canonicalize } from '../contract/canonical.ts';
import { tryParseJson } from '../contract/json.ts';
import {
  StandingApprovalScope,
  type GrantedStandingApproval,
  type StandingApprovalRecord,
} from '../contract/standing-approval.ts';
import { standingApprovalLedgerRun } from '../contract/ids.ts';
import type { LedgerFact } from '../contract/ledger.ts';
import type { Database } from './database/database.ts';
import type { Tables } from './database/tables.ts';
import { appendFacts } from './ledger.ts';
import { findRestriction } from './restrictions.ts';

export interface StandingApprovalWithdrawal {
  readonly id: string;
  readonly by: string;
  readonly reason: string;
  readonly time: string;
}

export interface ListQuery {
  readonly liveAt?: string;
  readonly limit?: number;
  /** The last one of the previous page. */
  readonly after?: Pick<StandingApprovalRecord, 'expiresAt' | 'id'>;
}

/** The number of uses, including this one, and the maximum. */
export interface StandingApprovalUse {
  readonly uses: number;
  readonly of: number;
}

/** Saves standing approvals in the transaction that closes their requests. */
export async function saveStandingApprovals(
  tx: Transaction<Tables>,
  mandates: readonly GrantedStandingApproval[],
): Promise<void> {
  for (const { scope, grantedBy, ...mandate } of mandates) {
    // A restore brings a withdrawal back before the grant.
    const ended = await findRestriction(tx, { kind: 'standingApproval', id: mandate.id });
    const withdrawn = ended && { withdrawnAt: ended.time, withdrawnBy: ended.by, withdrawnBecause: ended.reason ?? '' };
    await tx
      .insertInto('mandates')
      .values({ ...mandate, ...withdrawn, scope: canonicalize(scope), grantedBy: canonicalize(grantedBy), uses: 0 })
      .execute();
  }
}

/**
 * Uses a standing approval for a draft, in the transaction that claims the draft. Returns undefined if the standing
 * approval is unknown, used up, expired at `time` or withdrawn, or if the draft has already used one. A new claim must
 * then be rolled back.
 */
export async function useStandingApproval(
  tx: Transaction<Tables>,
  mandate: string,
  draftId: string,
  time: string,
): Promise<StandingApprovalUse | undefined> {
  const [used] = await tx
    .updateTable('mandates')
    .set(({ eb }) => ({ uses: eb('uses', '+', 1) }))
    .where('id', '=', mandate)
    .where('withdrawnAt', 'is', null)
    .where('expiresAt', '>', time)
    .whereRef('uses', '<', 'maxUses')
    .returning(['uses', 'maxUses'])
    .execute();
  if (used === undefined) return undefined;
  const first = await tx
    .insertInto('mandate_uses')
    .values({ draftId, mandate, usedAt: time })
    .onConflict((conflict) => conflict.column('draftId').doNothing())
    .returning('draftId')
    .execute();
  return first.length === 0 ? undefined : { uses: used.uses, of: used.maxUses };
}

export function createStandingApprovals(database: Database) {
  return {
    async get(id: string): Promise<StandingApprovalRecord | undefined> {
      const row = await database.read((db) => selectStandingApprovals(db).where('id', '=', id).executeTakeFirst());
      return row && toStandingApproval(row);
    },

    /** Returns all standing approvals, or those that are valid at `liveAt`, ordered by expiry. */
    async list({ liveAt, limit, after }: ListQuery = {}): Promise<StandingApprovalRecord[]> {
      const found = await database.read((db) => {
        let query = selectStandingApprovals(db).orderBy('expiresAt').orderBy('id');
        if (liveAt !== undefined) query = query.where(isLiveAt(liveAt));
        if (after !== undefined)
          query = query.where((eb) => eb(eb.refTuple('expiresAt', 'id'), '>', eb.tuple(after.expiresAt, after.id)));
        if (limit !== undefined) query = query.limit(limit);
        return query.execute();
      });
      return found.map(toStandingApproval);
    },

    /**
     * Ends a standing approval immediately: no draft uses it after this returns. Only the first withdrawal is recorded;
     * `first` is true for it. Returns undefined if the standing approval does not exist.
     */
    async withdraw(
      withdrawal: StandingApprovalWithdrawal,
    ): Promise<{ readonly mandate: StandingApprovalRecord; readonly first: boolean } | undefined> {
      const { id, by, reason, time } = withdrawal;
      return database.write(async (tx) => {
        const [withdrawn] = await tx
          .updateTable('mandates')
          .set({ withdrawnAt: time, withdrawnBy: by, withdrawnBecause: reason })
          .where('id', '=', id)
          .where('withdrawnAt', 'is', null)
          .returningAll()
          .execute();
        if (withdrawn !== undefined) {
          await appendFacts(database, tx, [createWithdrawalFact(withdrawal, 'mandate.withdrawn')]);
          await database.recordRestriction(tx, { subject: { kind: 'standingApproval', id }, by, reason, time });
          return { mandate: toStandingApproval(withdrawn), first: true };
        }
        const standing = await selectStandingApprovals(tx).where('id', '=', id).executeTakeFirst();
        // If the response to a commit was lost, the repeated transaction finds this withdrawal.
        const first = standing?.withdrawnAt === time && standing.withdrawnBy === by;
        return standing && { mandate: toStandingApproval(standing), first };
      });
    },

    /** Records who withdrew a standing approval before it was granted. */
    recordWithdrawalBeforeGrant: (withdrawal: StandingApprovalWithdrawal): Promise<void> =>
      database.write((tx) => appendFacts(database, tx, [createWithdrawalFact(withdrawal, 'taken-back')])),

    /** Returns whether any is valid at this time, or the draft has used one. Most installations have none. */
    async hasAnyFor(draftId: string, time: string): Promise<boolean> {
      const { rows } = await database.read((db) =>
        sql`select 1 from mandate_uses where draft_id = ${draftId}
          union all select 1 from mandates where ${isLiveAt(time)} limit 1`.execute(db),
      );
      return rows.length > 0;
    },

    async findUsedStandingApprovalId(draftId: string): Promise<string | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('mandate_uses').select('mandate').where('draftId', '=', draftId).executeTakeFirst(),
      );
      return row?.mandate;
    },
  };
}

function isLiveAt(time: string): RawBuilder<boolean> {
  return sql`withdrawn_at is null and expires_at > ${time} and uses < max_uses`;
}

function selectStandingApprovals(db: Kysely<Tables>) {
  return db.selectFrom('mandates').selectAll();
}

// An unreadable scope matches no action.
const NOTHING: StandingApprovalScope = { kinds: [], targets: [], agents: [], maxAmounts: {} };

function toStandingApproval(row: Tables['mandates']): StandingApprovalRecord {
  const grantedBy = tryParseJson(row.grantedBy);
  return {
    ...row,
    scope: StandingApprovalScope.safeParse(tryParseJson(row.scope)).data ?? NOTHING,
    grantedBy: Array.isArray(grantedBy) ? grantedBy.map(String) : [],
  };
}

function createWithdrawalFact({ id, by, reason, time }: StandingApprovalWithdrawal, entryIdSuffix: string): LedgerFact {
  const run = standingApprovalLedgerRun(id);
  const body = { mandate: id, by, reason };
  return { entryId: `${run}/${entryIdSuffix}`, run, agent: null, type: 'mandate.withdrawn', time, body };
}
