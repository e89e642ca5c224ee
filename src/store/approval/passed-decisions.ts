import type { Transaction } from 'kysely';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

/** A decision that a run has received. Ids sort in the order of arrival. */
export interface PassedDecision {
  readonly id: string;
  readonly message: RequestMessage;
}

/**
 * The decisions that runs pass to their requests. They are not in the request's row, because its version must change
 * only by its own steps to reveal a restored database.
 */
export function createPassedDecisions(database: Database) {
  return {
    /** Returns the decisions that wait for a request, in the order of their arrival. */
    async list(requestId: string): Promise<PassedDecision[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('passed_decisions')
          .select(['id', 'message'])
          .where('requestId', '=', requestId)
          .orderBy('id')
          .execute(),
      );
      const passed = rows.map(({ id, message }) => ({ id, message: JSON.parse(message) as RequestMessage }));
      return passed.sort((one, other) => one.message.atMs - other.message.atMs);
    },

    add: (requestId: string, decisions: readonly PassedDecision[]): Promise<void> =>
      database.write(async (tx) => {
        await tx
          .insertInto('passed_decisions')
          .values(decisions.map(({ id, message }) => ({ requestId, id, message: JSON.stringify(message) })))
          .onConflict((conflict) => conflict.doNothing())
          .execute();
      }),

    remove: (requestId: string, ids: readonly string[]): Promise<void> =>
      database.write((tx) => removePassedDecisions(tx, requestId, ids)),
  };
}

export async function removePassedDecisions(
  tx: Transaction<Tables>,
  requestId: string,
  ids: readonly string[],
): Promise<void> {
  if (ids.length === 0) return;
  await tx.deleteFrom('passed_decisions').where('requestId', '=', requestId).where('id', 'in', ids).execute();
}
