import { sql, type Kysely } from 'kysely';
import { withinTransaction, type Database } from './database/database.ts';
import type { Tables } from './database/tables.ts';
import type { Notifications } from './notification/notifications.ts';
import { markOpenWork } from './operations/hold-open-work.ts';
import { stopEverythingAfterRestore } from './recovery.ts';
import { isFresh, readSightings, replaceSightings } from './sightings.ts';

/**
 * Stops everything, as after `mandate restored --set-back-to`, if PostgreSQL's tables were loaded from a dump. The
 * comparison with Temporal can't tell if Temporal went back in time too. Replicas and physical backups aren't copies in
 * this sense, because they're identical to the original.
 */
export async function guardAgainstCopy(database: Database, notices: Notifications): Promise<void> {
  if (database.kind !== 'postgresql') return;
  const isChecked = await database.read(async (db) =>
    isFresh(await readSightings(db, 'ledger'), await readTableId(db)),
  );
  if (isChecked) return;
  // One transaction, so that a process that dies leaves the copy for the next one to find.
  await database.write(async (tx) => {
    await database.lockLedger(tx);
    const id = await readTableId(tx);
    const [original] = await readSightings(tx, 'ledger');
    if (original !== undefined && isCopy(id, original.id)) {
      const within = withinTransaction(database, tx);
      // The ledger's last entry may be from a command that ran after the restore.
      await markOpenWork(within, tx, original.seenAt);
      await stopEverythingAfterRestore(within, notices);
    }
    await replaceSightings(tx, 'ledger', [{ id, seenAt: new Date().toISOString() }]);
  });
}

/** Returns the ledger's OID, PostgreSQL's major version and, if this user may read it, the cluster's identifier. */
async function readTableId(db: Kysely<Tables>): Promise<string> {
  const { rows } = await sql<{ id: string; readable: boolean }>`
    select concat('ledger'::regclass::oid, '/', current_setting('server_version_num')::int / 10000) as id,
      has_function_privilege(to_regprocedure('pg_control_system()'), 'execute') as readable`.execute(db);
  const { id = '', readable = false } = rows[0] ?? {};
  if (!readable) return id;
  const cluster = await sql<{ id: string }>`select system_identifier::text as id from pg_control_system()`.execute(db);
  return `${id}/${cluster.rows[0]?.id}`;
}

function isCopy(id: string, originalId: string): boolean {
  const [oid, version, cluster] = id.split('/');
  const [originalOid, originalVersion, originalCluster] = originalId.split('/');
  if (oid !== originalOid) return true;
  // pg_upgrade keeps the OIDs, but moves the tables to a new cluster.
  if (version !== originalVersion) return false;
  // Two restores into new clusters assign the same OIDs.
  return cluster !== undefined && originalCluster !== undefined && cluster !== originalCluster;
}
