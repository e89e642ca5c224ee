import { randomUUID } from 'node:crypto';
import type { Kysely, Transaction } from 'kysely';
import type { Gap } from '../contract/global-stop.ts';
import type { JsonObject } from '../contract/json.ts';
import { holdRetries } from './call/hold-retries.ts';
import type { Database } from './database/database.ts';
import type { Tables } from './database/tables.ts';
import { appendFacts } from './ledger.ts';

/** The time that a restored database has lost, before it was compared with Temporal. */
export interface LostTime extends Gap {
  readonly id: string;
  /** Whether the restore has found the local Temporal server's data in place. */
  readonly hasTemporalSurvived: boolean;
}

/** The ledger run that says what a restore has done about restrictions. */
export const RESTRICTIONS_RUN = 'restrictions';

/** The time that neither the database nor Temporal knows about after a restore. */
export function createGaps(database: Database) {
  return {
    get: (): Promise<Gap | undefined> => database.read(readGap),

    getLatestEnd: (): Promise<string | undefined> => database.read(readLatestGapEnd),

    async getLoss(): Promise<LostTime | undefined> {
      const row = await database.read(readLoss);
      return row && { id: row.id, from: row.since, until: row.until, hasTemporalSurvived: row.status === 'survived' };
    },

    /**
     * Replaces a loss by the part of it that Temporal lacks too, and records since when restrictions may be missing. Of
     * several processes, the first one counts.
     */
    settleLoss: ({ id, from }: LostTime, gap: Gap | undefined, since = from): Promise<void> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const removed = await tx.deleteFrom('gaps').where('id', '=', id).returning('id').execute();
        if (removed.length === 0) return;
        if (gap !== undefined) await openGap(database, tx, gap);
        await record(database, tx, 'restrictions.unknown', { since }, RESTRICTIONS_RUN);
      }),

    /** Closes the gap and returns it. A loss that was not yet compared with Temporal stays. */
    close: ({ by, reason }: { readonly by: string; readonly reason: string }): Promise<Gap | undefined> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const gap = span(await tx.deleteFrom('gaps').where('status', '=', 'open').returningAll().execute());
        if (gap !== undefined) await record(database, tx, 'gap.closed', { ...gap, by, reason });
        return gap;
      }),
  };
}

/** Returns the gap. A loss counts as one until Temporal turns out to know that time. */
export async function readGap(db: Kysely<Tables>): Promise<Gap | undefined> {
  return span(await db.selectFrom('gaps').selectAll().where('status', '<>', 'survived').execute());
}

/** Returns when the latest gap ends, even if an operator has closed it. */
export async function readLatestGapEnd(db: Kysely<Tables>): Promise<string | undefined> {
  const open = await readGap(db);
  if (open !== undefined) return open.until;
  const closed = await db
    .selectFrom('ledger')
    .select('time')
    .where('run', '=', 'everything')
    .where('type', '=', 'gap.opened')
    .orderBy('position', 'desc')
    .limit(1)
    .executeTakeFirst();
  // A gap has ended by the time that it's found.
  return closed?.time;
}

/** Records that the database lacks the time from a backup until now. The backup may contain an earlier loss. */
export async function saveRestoredLoss(
  database: Database,
  tx: Transaction<Tables>,
  backupAt: string,
  hasTemporalSurvived: boolean,
): Promise<void> {
  // Temporal knows a database by its first ledger entry, so it cannot say what a backup without one lacks.
  if ((await readLastEntry(tx)) === undefined)
    return openGap(database, tx, { from: backupAt, until: new Date().toISOString() });
  const earlier = await tx.deleteFrom('gaps').where('status', '<>', 'open').returningAll().execute();
  const hasSurvived = hasTemporalSurvived && earlier.every(({ status }) => status === 'survived');
  await insertLoss(tx, span(earlier)?.from ?? backupAt, hasSurvived ? 'survived' : 'lost');
}

/** Records that the database lacks the time since its last ledger entry, unless that is known. */
export async function saveDetectedLoss(database: Database, tx: Transaction<Tables>): Promise<void> {
  await database.lockLedger(tx);
  if ((await readLoss(tx)) !== undefined) return;
  await insertLoss(tx, (await readLastEntry(tx))?.time ?? new Date(0).toISOString(), 'lost');
}

async function openGap(database: Database, tx: Transaction<Tables>, gap: Gap): Promise<void> {
  await tx.insertInto('gaps').values({ id: randomUUID(), since: gap.from, until: gap.until, status: 'open' }).execute();
  await record(database, tx, 'gap.opened', { ...gap });
}

function record(
  database: Database,
  tx: Transaction<Tables>,
  type: 'gap.opened' | 'gap.closed' | 'restrictions.unknown',
  body: JsonObject,
  run = 'everything',
): Promise<void> {
  const [entryId, time] = [`gap/${randomUUID()}`, new Date().toISOString()];
  return appendFacts(database, tx, [{ entryId, run, agent: null, type, time, body }]);
}

function readLastEntry(db: Kysely<Tables>): Promise<{ time: string } | undefined> {
  return db.selectFrom('ledger').select('time').orderBy('position', 'desc').limit(1).executeTakeFirst();
}

async function insertLoss(tx: Transaction<Tables>, since: string, status: 'survived' | 'lost'): Promise<void> {
  await tx.insertInto('gaps').values({ id: randomUUID(), since, until: new Date().toISOString(), status }).execute();
  await holdRetries(tx, since);
}

function readLoss(db: Kysely<Tables>): Promise<Tables['gaps'] | undefined> {
  return db.selectFrom('gaps').selectAll().where('status', '<>', 'open').executeTakeFirst();
}

function span(rows: readonly Tables['gaps'][]): Gap | undefined {
  const [from] = rows.map(({ since }) => since).toSorted();
  const until = rows
    .map((row) => row.until)
    .toSorted()
    .at(-1);
  return from === undefined || until === undefined ? undefined : { from, until };
}
