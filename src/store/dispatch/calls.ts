import type { Database } from '../database/database.ts';
import { replaceNullCharacters } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

export type CallAttempt = Tables['calls'];

const KEPT_MS = 30 * 86_400_000;
// Old attempts are deleted only once an hour, because finding them costs more than their space.
const SWEPT_EVERY_MS = 3_600_000;

export type CallAttemptLog = ReturnType<typeof createCallAttemptLog>;

export function createCallAttemptLog(database: Database) {
  let sweptAtMs = Number.NEGATIVE_INFINITY;
  return {
    /** Saves an attempt, or updates the attempt with the same id. */
    async saveAttempt(call: CallAttempt): Promise<void> {
      const { outcome } = call;
      const error = replaceNullCharacters(call.error);
      const elapsedMs = Math.round(call.elapsedMs);
      const nowMs = Date.parse(call.time);
      const sweeps = nowMs - sweptAtMs >= SWEPT_EVERY_MS;
      if (sweeps) sweptAtMs = nowMs;
      await database.write(async (tx) => {
        await tx
          .insertInto('calls')
          .values({ ...call, error, elapsedMs })
          .onConflict((conflict) => conflict.column('id').doUpdateSet({ outcome, error, elapsedMs }))
          .execute();
        if (!sweeps) return;
        const before = new Date(nowMs - KEPT_MS).toISOString();
        await tx.deleteFrom('calls').where('time', '<', before).execute();
      });
    },

    /** Returns the latest attempts, at most `limit`, the oldest first. */
    async listLatestChronologically({
      subject,
      limit,
    }: {
      subject?: string | undefined;
      limit: number;
    }): Promise<CallAttempt[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('calls')
          .selectAll()
          .$if(subject !== undefined, (query) => query.where('subject', '=', subject ?? ''))
          .orderBy('time', 'desc')
          .orderBy('number', 'desc')
          .orderBy('id', 'desc')
          .limit(limit)
          .execute(),
      );
      return rows.reverse();
    },
  };
}
