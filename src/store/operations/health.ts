import { sql } from 'kysely';
import type { HealthFacts } from '../../contract/health.ts';
import type { Database } from '../database/database.ts';
import { readHealthFacts } from './health-facts.ts';

// Anyone may ask for the readiness, and each trial takes the ledger's lock.
const TRIAL_VALID_MS = 1_000;

export interface StoreHealth {
  readFacts(nowMs: number): Promise<HealthFacts>;
  isDiskFull(): boolean;
  /** Rejects if the database is read-only or locked. Changes nothing. */
  tryWrite(): Promise<void>;
}

export function createStoreHealth(database: Database): StoreHealth {
  let passedMs = -Infinity;
  return {
    readFacts: (nowMs) => readHealthFacts(database, nowMs),
    isDiskFull: () => database.isDiskFull(),
    async tryWrite() {
      if (performance.now() - passedMs < TRIAL_VALID_MS) return;
      await database.write(async (tx) => {
        await sql`update pauses set what = what where 1 = 0`.execute(tx);
        await database.lockLedger(tx);
      });
      passedMs = performance.now();
    },
  };
}
