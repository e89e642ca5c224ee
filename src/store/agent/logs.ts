import type { Database } from '../database/database.ts';

/** Logs of agents, one per stage, by workflow id. */
export function createAgentLogs(database: Database) {
  return {
    async save(id: string, log: string): Promise<void> {
      const row = { id, log: JSON.stringify(log) };
      await database.write((tx) =>
        tx
          .insertInto('agent_logs')
          .values(row)
          .onConflict((conflict) => conflict.column('id').doUpdateSet({ log: row.log }))
          .execute(),
      );
    },

    /** Returns undefined if the agent has no log. */
    async get(id: string): Promise<string | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('agent_logs').select('log').where('id', '=', id).executeTakeFirst(),
      );
      return row && (JSON.parse(row.log) as string);
    },
  };
}
