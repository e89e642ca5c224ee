import type { Transaction } from 'kysely';
import type { Database } from '../database/database.ts';
import { omitNull } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

export interface TrackedItem {
  readonly run: string;
  readonly item: string;
  readonly title: string;
  readonly openedAt: string;
  /** Undefined while the item is open. */
  readonly closed?: { readonly at: string; readonly draftId: string; readonly note?: string };
}

export function createTrackedItems(database: Database) {
  const get = async ({ run, item }: Pick<TrackedItem, 'run' | 'item'>): Promise<TrackedItem | undefined> => {
    const row = await database.read((db) =>
      db.selectFrom('tracked_items').selectAll().where('run', '=', run).where('item', '=', item).executeTakeFirst(),
    );
    if (row === undefined) return undefined;
    const { title, openedAt, closedAt: at, closedBy: draftId, note } = row;
    const open = { run, item, title, openedAt };
    return at === null || draftId === null ? open : { ...open, closed: omitNull({ at, draftId, note }) };
  };

  return {
    /** Adds an item, unless it exists. */
    addItem: ({ title, run, item, time }: { run: string; item: string; title: string; time: string }): Promise<void> =>
      database.write((tx) => insertMissingItems(tx, run, [{ item, title }], time)),

    /** Closes an item for a draft. A repeated call for the same draft changes nothing. */
    async closeItem({
      run,
      item,
      draftId,
      note,
      time,
    }: {
      run: string;
      item: string;
      draftId: string;
      note?: string | undefined;
      time: string;
    }): Promise<'closed' | 'already_closed' | 'unknown_item'> {
      const closed = await database.write((tx) =>
        tx
          .updateTable('tracked_items')
          .set({ status: 'closed', closedAt: time, closedBy: draftId, note: note ?? null })
          .where('run', '=', run)
          .where('item', '=', item)
          .where('status', '=', 'open')
          .returning('item')
          .execute(),
      );
      if (closed.length > 0) return 'closed';
      const existing = await get({ run, item });
      if (existing === undefined) return 'unknown_item';
      return existing.closed?.draftId === draftId ? 'closed' : 'already_closed';
    },

    getItem: get,
  };
}

export async function insertMissingItems(
  tx: Transaction<Tables>,
  run: string,
  items: readonly Pick<TrackedItem, 'item' | 'title'>[],
  time: string,
): Promise<void> {
  if (items.length === 0) return;
  const open = { run, status: 'open', openedAt: time };
  await tx
    .insertInto('tracked_items')
    .values(items.map((item) => ({ ...open, ...item })))
    .onConflict((conflict) => conflict.columns(['run', 'item']).doNothing())
    .execute();
}
