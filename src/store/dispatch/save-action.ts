import { isDeepStrictEqual } from 'node:util';
import type { Transaction } from 'kysely';
import type { CallRecord } from '../../policy/call/logged-call.ts';
import { STARTED_STATUSES } from '../../policy/dispatch/action-key.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';
import { refundBudget, restoreCharges, type Charge } from '../call/budgets.ts';
import { saveCallRecord } from '../call/call-log.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { saveActionKey } from './action-keys.ts';
import { saveActionDigests } from './identical-actions.ts';

/** Saves what follows from a change to an action that an executor carries out. */
export async function saveAction(
  database: Database,
  tx: Transaction<Tables>,
  draft: DraftState,
  before: DraftState | undefined,
  records: readonly CallRecord[],
): Promise<void> {
  for (const record of records) await saveCallRecord(tx, record);
  await saveActionKey(tx, draft, before);
  await saveActionDigests(tx, draft, before);
  // A claim charges for itself, once it has checked the budgets.
  if (draft.status === 'executing') return;

  const [charged, due] = [listDueCharges(before), listDueCharges(draft)];
  if (isDeepStrictEqual(charged, due)) return;
  // Both take the ledger's lock, so they come last. Whoever holds that lock must not wait for another.
  const { draftId, agent } = draft.request;
  if (charged.length > 0) await refundBudget(database, tx, draftId);
  await restoreCharges(database, tx, { draftId, agent, time: draft.claimedAt ?? new Date().toISOString() }, due);
}

/** Budgets count an action for as long as it has or may have had its effect, however that became known. */
function listDueCharges(draft: DraftState | undefined): readonly Charge[] {
  return draft !== undefined && STARTED_STATUSES.includes(draft.status) ? (draft.charges ?? []) : [];
}
