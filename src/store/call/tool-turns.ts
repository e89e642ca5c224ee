import type { Transaction } from 'kysely';
import { getDueMs, getTool, type CallRequest } from '../../policy/call/call-request.ts';
import { identifyTurn, type ToolTurn } from '../../policy/call/tool-turn.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { CHANGED_CALLS } from './call-watch.ts';

// Other processes don't announce the end of their turns.
const POLL_MS = 250;

/** The latest turn of each tool whose rules read facts. */
export function createToolTurns(database: Database) {
  return {
    get: (id: string): Promise<ToolTurn | undefined> =>
      database.read((db) => db.selectFrom('tool_turns').selectAll().where('id', '=', id).executeTakeFirst()),

    /** Stores a turn. Returns false if `seen` is no longer the latest one. */
    async replace(seen: ToolTurn | undefined, turn: ToolTurn): Promise<boolean> {
      const taken = await database.write((tx) =>
        tx
          .insertInto('tool_turns')
          .values(turn)
          .onConflict((conflict) =>
            conflict
              .column('id')
              .doUpdateSet({ holder: turn.holder, until: turn.until })
              .where('tool_turns.holder', '=', seen?.holder ?? '')
              .where('tool_turns.until', '=', seen?.until ?? ''),
          )
          .returning('id')
          .executeTakeFirst(),
      );
      return taken !== undefined;
    },

    end: (id: string, holder: string): Promise<void> => database.write((tx) => endTurn(database, tx, id, holder)),

    /** Resolves when a turn may have ended. */
    waitForEnd: (id: string): Promise<void> =>
      new Promise((resolve) => {
        const wake = (): void => {
          clearTimeout(timer);
          CHANGED_CALLS.off(id, wake);
          resolve();
        };
        const timer = setTimeout(wake, POLL_MS);
        CHANGED_CALLS.on(id, wake);
      }),
  };
}

/** Passes a turn from a caller to the action that it has claimed, and ends it with that action's execution. */
export async function saveTurn(
  database: Database,
  tx: Transaction<Tables>,
  { requestId, draft }: CallRequest,
): Promise<void> {
  const id = identifyTurn(draft.request.agent, getTool(draft));
  if (draft.status !== 'executing') return endTurn(database, tx, id, requestId);
  const until = new Date(getDueMs(draft)).toISOString();
  await send(tx, tx.updateTable('tool_turns').set({ holder: requestId, until }).where('id', '=', id));
}

async function endTurn(database: Database, tx: Transaction<Tables>, id: string, holder: string): Promise<void> {
  const until = new Date().toISOString();
  await send(tx, tx.updateTable('tool_turns').set({ until }).where('id', '=', id).where('holder', '=', holder));
  database.runAfterCommit(tx, () => CHANGED_CALLS.emit(id));
}
