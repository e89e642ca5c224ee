import type { Kysely } from 'kysely';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { isReplaceable } from '../../policy/call/call-status.ts';
import type { DatabaseKind } from '../database/database.ts';
import { readStateField } from '../database/state-field.ts';
import type { Tables } from '../database/tables.ts';

// An action that was interrupted is either continued by a successor, or withdrawn. The two write different rows, so each
// checks for the other under the ledger's lock.

/** Rolls back a change that has lost that race. */
export class SuccessionRace extends Error {}

/** Returns the ID of the action that has replaced another one. */
export async function findSuccessorId(
  db: Kysely<Tables>,
  kind: DatabaseKind,
  { requestId, draft: { call } }: CallRequest,
): Promise<string | undefined> {
  const row = await db
    .selectFrom('tool_calls')
    .innerJoin('requests', 'requests.id', 'tool_calls.id')
    .select('tool_calls.id')
    .where('identity', '=', call.identity)
    .where('repetition', '>', call.repetition)
    .where(readStateField(kind, ['draft', 'call', 'replaces']), '=', requestId)
    .orderBy('repetition')
    .limit(1)
    .executeTakeFirst();
  return row?.id;
}

/** Returns the check for the transaction that creates an action, or undefined if that replaces none. */
export function checkPredecessor({ draft }: CallRequest): ((tx: Kysely<Tables>) => Promise<void>) | undefined {
  const { replaces } = draft.call;
  if (replaces === undefined) return undefined;
  return async (tx) => {
    const row = await tx.selectFrom('requests').select('state').where('id', '=', replaces).executeTakeFirst();
    if (row !== undefined && !isReplaceable(JSON.parse(row.state) as CallRequest, Date.now()))
      throw new SuccessionRace();
  };
}
