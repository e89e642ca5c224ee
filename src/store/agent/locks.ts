import { sql, type RawBuilder, type Transaction } from 'kysely';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

/**
 * Locks on tasks. `holder` is the workflow id of an agent. Expiry uses the database's clock, so that clock skew does
 * not matter.
 */
export function createTaskLocks(database: Database) {
  return {
    /**
     * Acquires or renews the lock on a task, and returns its holder. A lock is free after its expiry, or when the run of
     * its holder has ended.
     */
    acquire: ({ task, holder, seconds }: { task: string; holder: string; seconds: number }): Promise<string> =>
      database.write(async (tx) => {
        const { rows } = await sql<{ holder: string }>`
          insert into locks (task, holder, until) values (${task}, ${holder}, ${sqlNowPlusSeconds(database, seconds)})
          on conflict (task) do update set holder = excluded.holder, until = excluded.until
            where locks.holder = excluded.holder or locks.until <= ${sqlNowPlusSeconds(database, 0)}
              or exists (select 1 from agents join runs on runs.id = agents.run
                where agents.id = locks.holder and runs.ended_at is not null)
          returning holder`.execute(tx);
        const has =
          rows[0] ?? (await tx.selectFrom('locks').select('holder').where('task', '=', task).executeTakeFirst());
        // The holder may have released the lock in the meantime.
        return has?.holder ?? '';
      }),

    /** Returns whether another holder has a lock on the task that has expired. */
    async hasExpired({ task, holder }: { task: string; holder: string }): Promise<boolean> {
      const expired = await database.read((db) =>
        db
          .selectFrom('locks')
          .select('task')
          .where('task', '=', task)
          .where('holder', '!=', holder)
          .where('until', '<=', sqlNowPlusSeconds(database, 0))
          .executeTakeFirst(),
      );
      return expired !== undefined;
    },

    /**
     * Removes the expiry of the holder's locks, because no program renews them now. The locks are released when the agent
     * ends.
     */
    keepUntilAgentEnds: (holder: string): Promise<void> =>
      database.write(async (tx) => {
        await tx.updateTable('locks').set({ until: null }).where('holder', '=', holder).execute();
        const agent = await tx.selectFrom('agents').select('status').where('id', '=', holder).executeTakeFirst();
        if (agent !== undefined && ENDED_STATUSES.includes(agent.status)) await releaseNonExpiringLocks(tx, holder);
      }),
  };
}

/** The statuses of an agent that has ended. */
export const ENDED_STATUSES: readonly string[] = ['COMPLETED', 'FAILED', 'REVOKED'];

/**
 * Releases the locks of an ended agent. Locks with an expiry stay, because the agent's program may still run on a lost
 * machine.
 */
export async function releaseNonExpiringLocks(tx: Transaction<Tables>, holder: string): Promise<void> {
  await tx.deleteFrom('locks').where('holder', '=', holder).where('until', 'is', null).execute();
}

/** Returns SQL for a time by the database's clock, in the format of the stored times. */
function sqlNowPlusSeconds({ kind }: Database, seconds: number): RawBuilder<string> {
  return kind === 'sqlite'
    ? sql`strftime('%Y-%m-%dT%H:%M:%fZ', 'now', ${`+${seconds} seconds`})`
    : sql`to_char((clock_timestamp() + make_interval(secs => ${seconds})) at time zone 'utc', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`;
}
