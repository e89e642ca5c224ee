import type { Transaction } from 'kysely';
import type { Database } from './database.ts';
import { runInSavepoint } from './pipeline.ts';
import type { Tables } from './tables.ts';

class RolledBack<Result> extends Error {
  readonly result: Result;

  constructor(result: Result) {
    super('The rehearsal has ended.');
    this.result = result;
  }
}

/**
 * Runs work on a database whose writes only the work itself sees, and which are all rolled back. It's one transaction,
 * so the work must be brief, and mustn't use any other store: on SQLite, that would wait for this one forever.
 */
export async function rehearse<Result>(
  database: Database,
  work: (scratch: Database) => Promise<Result>,
): Promise<Result> {
  try {
    return await database.write(async (tx) => {
      throw new RolledBack(await work(createScratch(database, tx)));
    });
  } catch (error) {
    if (error instanceof RolledBack) return (error as RolledBack<Result>).result;
    throw error;
  }
}

function createScratch({ kind }: Database, tx: Transaction<Tables>): Database {
  const ignore = (): undefined => undefined;
  const skip = (): Promise<void> => Promise.resolve();
  return {
    kind,
    isRehearsal: true,
    read: (work) => work(tx),
    write: (work) => runInSavepoint(tx, () => work(tx)),
    // Real claims take this lock last, so holding it from one write to the next could deadlock with them.
    lockLedger: skip,
    // Nothing outside the transaction may learn of it.
    runAfterCommit: ignore,
    setRestrictionHook: ignore,
    recordRestriction: skip,
    setAppendHook: ignore,
    runAppendHook: skip,
    setLocalEntryListener: ignore,
    notifyEntryListener: skip,
    getLastSeenEntry: ignore,
    rememberEntry: ignore,
    setRestoreHandler: ignore,
    runSlowSchemaChange: () => Promise.reject(new Error("A rehearsal can't change the schema.")),
    isDiskFull: () => false,
    emptyLog: skip,
    close: skip,
  };
}
