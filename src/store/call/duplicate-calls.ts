import { digestOf } from '../../contract/canonical.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

type DuplicateCall = Tables['duplicate_calls'];

export function identifyDuplicate(session: string, callId: string): string {
  return digestOf({ session, call: callId });
}

/** A duplicate has no action or ledger entry of its own, so nothing else shows that the agent made the call. */
export function createDuplicateCalls(database: Database) {
  return {
    /** Safe to retry. */
    async add(call: DuplicateCall): Promise<void> {
      await database.write((tx) =>
        tx
          .insertInto('duplicate_calls')
          .values(call)
          .onConflict((conflict) => conflict.doNothing())
          .execute(),
      );
    },

    /** Returns those of the actions whose result a duplicate has received. */
    async selectAnswering(actionIds: readonly string[], id: string): Promise<string[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('duplicate_calls')
          .select('actionId')
          .where('actionId', 'in', actionIds)
          .where('id', '=', id)
          .execute(),
      );
      return rows.map(({ actionId }) => actionId);
    },

    /** Newest first. */
    listOfSession: (session: string, limit: number): Promise<DuplicateCall[]> =>
      database.read((db) =>
        db
          .selectFrom('duplicate_calls')
          .selectAll()
          .where('session', '=', session)
          .orderBy('time', 'desc')
          .limit(limit)
          .execute(),
      ),
  };
}
