import { sql, type Transaction } from 'kysely';
import { canonicalize } from '../../contract/canonical.ts';
import type { StandingApprovalScope } from '../../contract/standing-approval.ts';
import type { RecordedRestriction } from '../../policy/restriction.ts';
import { REMOVED } from '../../policy/retention.ts';
import type { Tables } from '../database/tables.ts';

// What people wrote in their orders, in the tables that no request or run takes with it.

// In JSON, no text can imitate a field.
export const HAS_REASON = sql`restriction like '%"reason":"%' and restriction not like ${`%"reason":"${REMOVED}"%`}`;

/** The rows stay, because a restore compares them with their copies. */
export async function emptyRestrictions(tx: Transaction<Tables>, subjects: readonly string[]): Promise<void> {
  for (const row of await tx.selectFrom('restrictions').selectAll().where('subject', 'in', subjects).execute()) {
    const restriction = JSON.stringify({ ...(JSON.parse(row.restriction) as RecordedRestriction), reason: REMOVED });
    await tx
      .updateTable('restrictions')
      .set({ restriction })
      .where('subject', '=', row.subject)
      .where('changedAt', '=', row.changedAt)
      .execute();
  }
}

/** Takes standing approvals that have ended. Their kinds, agents and amounts stay. */
export async function emptyStandingApprovals(tx: Transaction<Tables>, ids: readonly string[]): Promise<void> {
  for (const row of await tx.selectFrom('mandates').selectAll().where('id', 'in', ids).execute()) {
    const scope = canonicalize({ ...(JSON.parse(row.scope) as StandingApprovalScope), targets: [{ target: REMOVED }] });
    await tx
      .updateTable('mandates')
      .set({ scope, reason: REMOVED, withdrawnBecause: row.withdrawnBecause && REMOVED })
      .where('id', '=', row.id)
      .execute();
  }
}
