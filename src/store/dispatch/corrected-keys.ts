// A corrected action is listed under its key and its values until the next action with one of them starts. Later ones,
// such as those of a daily job, need no approval on its account.

import type { Kysely, Transaction } from 'kysely';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import { listCorrectionKeys, type ComparedAction } from '../../policy/dispatch/corrected-repeat.ts';
import type { Tables } from '../database/tables.ts';

const PREFIX = 'corrected/';

export async function saveCorrectedKeys(
  tx: Transaction<Tables>,
  requestId: string,
  values: ComparedAction,
): Promise<void> {
  const rows = toRowKeys([values]).map((key) => ({ key, requestId }));
  await tx
    .insertInto('action_keys')
    .values(rows)
    .onConflict((conflict) => conflict.doNothing())
    .execute();
}

/** Returns the corrected actions that share a digest with any of these. `selectRepeated` compares them exactly. */
export async function readCorrected(db: Kysely<Tables>, actions: readonly ComparedAction[]): Promise<ActionRequest[]> {
  if (actions.length === 0) return [];
  const ids = db.selectFrom('action_keys').select('requestId').where('key', 'in', toRowKeys(actions));
  const rows = await db.selectFrom('requests').select('state').where('id', 'in', ids).execute();
  return rows.map(({ state }) => JSON.parse(state) as ActionRequest);
}

export async function removeCorrectedKeys(tx: Transaction<Tables>, corrected: readonly ActionRequest[]): Promise<void> {
  if (corrected.length === 0) return;
  const ids = corrected.map(({ requestId }) => requestId);
  await tx.deleteFrom('action_keys').where('requestId', 'in', ids).where('key', 'like', `${PREFIX}%`).execute();
}

function toRowKeys(actions: readonly ComparedAction[]): string[] {
  return actions.flatMap(listCorrectionKeys).map((key) => PREFIX + key);
}
