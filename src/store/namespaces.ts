import type { Transaction } from 'kysely';
import { createRequestListQueries } from './approval/request-lists.ts';
import { withinTransaction, type Database } from './database/database.ts';
import type { Tables } from './database/tables.ts';
import { createRuns } from './run/runs.ts';
import { isFresh, readSightings, replaceSightings, type Sighting } from './sightings.ts';

/** `shared`: some open work may belong to another namespace. `refused`: all of it does. */
export type Membership = 'alone' | 'shared' | 'refused';

// Workers renew their sighting about once a minute, and their clocks may differ.
const STOPPED_AFTER_MS = 300_000;

/** The Temporal namespaces whose workers use this database. There should only be one. */
export function createNamespaces(database: Database) {
  async function hasOpenWork(tx: Transaction<Tables>, createdBeforeMs: number): Promise<boolean> {
    const within = withinTransaction(database, tx);
    const query = { afterId: '', createdBefore: new Date(createdBeforeMs).toISOString(), limit: 1 };
    const requests = await createRequestListQueries(within).listOpen(query);
    return requests.length > 0 || (await createRuns(within).listOpen(query)).length > 0;
  }

  async function isGone(tx: Transaction<Tables>, { seenAt }: Sighting): Promise<boolean> {
    const stoppedByMs = Date.parse(seenAt) + STOPPED_AFTER_MS;
    return stoppedByMs < Date.now() && !(await hasOpenWork(tx, stoppedByMs));
  }

  return {
    /**
     * Records that a worker uses the namespace with this ID. A new namespace may only join while nothing is open. The
     * earlier one stays on record, because its workers may still be running.
     */
    async join(id: string): Promise<Membership> {
      const seen = await database.read((db) => readSightings(db, 'namespace'));
      if (isFresh(seen, id)) return seen.length === 1 ? 'alone' : 'shared';
      return database.write(async (tx) => {
        await database.lockLedger(tx);
        const known = await readSightings(tx, 'namespace');
        const others = known.filter((each) => each.id !== id);
        const isStranger = others.length > 0 && others.length === known.length;
        if (isStranger && (await hasOpenWork(tx, Date.now() + STOPPED_AFTER_MS))) return 'refused';
        const remaining: Sighting[] = [];
        for (const other of others) if (!(await isGone(tx, other))) remaining.push(other);
        await replaceSightings(tx, 'namespace', [...remaining, { id, seenAt: new Date().toISOString() }]);
        return remaining.length === 0 ? 'alone' : 'shared';
      });
    },

    /** Returns when a worker of any namespace last used this database. In a restored one, that's before its backup. */
    async findLastSeen(): Promise<string | undefined> {
      const seen = await database.read((db) => readSightings(db, 'namespace'));
      return seen
        .map(({ seenAt }) => seenAt)
        .toSorted()
        .at(-1);
    },

    /** Lets the next namespace take over the open work. */
    forgetAll: (): Promise<void> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        await replaceSightings(tx, 'namespace', []);
      }),
  };
}
