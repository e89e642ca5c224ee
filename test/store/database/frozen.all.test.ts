import { setTimeout as sleep } from 'node:timers/promises';
import { sql } from 'kysely';
import { Client } from 'pg';
import { expect, it, onTestFinished } from 'vitest';
import type { Database } from '../../../src/store/database/database.ts';
import { openDatabase, type StoreLocation } from '../../../src/store/open.ts';
import { describeOnPostgresql } from '../../support/databases.ts';
import { until } from '../../support/until.ts';

// The server measures the wait, so the load of this process does not count.
const WAIT_FOR_LOCK = 'set lock_timeout = 5000; select pg_advisory_xact_lock(7239114620118)';
const CONNECTIONS = 8;

async function open(location: StoreLocation): Promise<Database> {
  const database = await openDatabase(location);
  onTestFinished(() => database.close());
  return database;
}

describeOnPostgresql('a pause within a transaction', (fresh) => {
  it("frees the ledger's lock within five seconds, although more connections of its process are in line", async () => {
    const { location } = await fresh();
    const frozen = await open(location);
    const other = new Client({ connectionString: 'url' in location ? location.url : '' });
    await other.connect();
    let thaw = (): void => undefined;
    const thawed = new Promise<void>((resolve) => (thaw = resolve));
    let [asked, hasLock] = [0, false];
    const writes = Array.from({ length: CONNECTIONS }, () =>
      frozen.write(async (tx) => {
        asked += 1;
        // A frozen process does not react to an error either.
        try {
          await frozen.lockLedger(tx);
          hasLock = true;
        } finally {
          await thawed;
        }
        return 'done';
      }),
    );
    const results = Promise.all(writes);
    await until('the line for the lock', () => asked === CONNECTIONS && hasLock);

    try {
      await other.query(WAIT_FOR_LOCK);
    } finally {
      thaw();
      await other.end();
    }

    expect(await results).toEqual(Array(CONNECTIONS).fill('done'));
  });

  it('is followed by another attempt, however long it was', async () => {
    const database = await open((await fresh()).location);
    let attempts = 0;

    await database.write(async (tx) => {
      if (++attempts === 1) await sleep(5_500);
      await sql`select 1`.execute(tx);
    });

    expect(attempts).toBe(2);
  });

  it('does not end a migration, a backup or a restore, nor does a slow statement end other work', async () => {
    const database = await open((await fresh()).location);
    let attempts = 0;

    await Promise.all([
      database.runSlowSchemaChange((db) =>
        db.transaction().execute(async (tx) => {
          attempts += 1;
          await sleep(4_000);
          await sql`select 1`.execute(tx);
        }),
      ),
      database.write(async (tx) => {
        await database.lockLedger(tx);
        await sql`select pg_sleep(4)`.execute(tx);
      }),
    ]);

    expect(attempts).toBe(1);
  });
});
