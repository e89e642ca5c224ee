import type { Transaction } from 'kysely';
import type { CallRecord } from '../../policy/call/logged-call.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';
import { refundBudget } from '../call/budgets.ts';
import { saveCallRecord } from '../call/call-log.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { saveActionKey } from './action-keys.ts';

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
  const hasJustFailed = draft.status === 'completed_with_error' && before?.status !== draft.status;
  if (hasJustFailed && draft.finalRuling !== undefined) await refundBudget(database, tx, draft.request.draftId);
}
