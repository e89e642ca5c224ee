import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

type DuplicateCall = Tables['duplicate_calls'];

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
