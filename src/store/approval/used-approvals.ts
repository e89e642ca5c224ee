import type { Database } from '../database/database.ts';

/** Used approvals of the calls that earlier releases asked about. Newer calls have a claim instead. */
export function createUsedApprovals(database: Database) {
  return {
    async isUsed(requestId: string): Promise<boolean> {
      const row = await database.read((db) =>
        db.selectFrom('used_approvals').select('requestId').where('requestId', '=', requestId).executeTakeFirst(),
      );
      return row !== undefined;
    },

    /** Marks an approval as used. Returns false if the approval was already used. */
    markUsed(requestId: string): Promise<boolean> {
      let isMarked = false;
      return database.write(async (tx) => {
        const rows = await tx
          .insertInto('used_approvals')
          .values({ requestId, usedAt: new Date().toISOString() })
          .onConflict((conflict) => conflict.column('requestId').doNothing())
          .returning('requestId')
          .execute();
        // If the response to a commit was lost, the repeated transaction finds the row that it added.
        if (rows.length === 0) return isMarked;
        isMarked = true;
        return true;
      });
    },
  };
}
