import { createWriteStream, existsSync } from 'node:fs';
import { copyFile, open } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import Sqlite from 'libsql';

const LOCK_WITHIN_MS = 10_000;

/**
 * Copies one moment of a SQLite database that another program writes. Copies files, because `vacuum into` rejects the
 * double-quoted strings in Temporal's schema.
 */
export async function copySqlite(from: string, to: string): Promise<void> {
  // Closed last, because closing any handle of a file releases all locks of this process on it.
  const file = await open(from, 'r');
  const [reader, writer] = [
    new Sqlite(from, { timeout: LOCK_WITHIN_MS }),
    new Sqlite(from, { timeout: LOCK_WITHIN_MS }),
  ];
  try {
    // While a reader is active, each page that changes in the file also stays in the write-ahead log.
    reader.exec('begin; select count(*) from sqlite_master');
    await pipeline(file.createReadStream({ autoClose: false }), createWriteStream(to, { mode: 0o600 }));
    // Writers wait only for the copy of the log, which is short.
    writer.exec('begin immediate');
    if (existsSync(`${from}-wal`)) await copyFile(`${from}-wal`, `${to}-wal`);
  } finally {
    writer.close();
    reader.close();
    await file.close();
  }
  const copy = new Sqlite(to);
  try {
    // Moves the log into the file.
    copy.exec('pragma journal_mode = delete');
  } finally {
    copy.close();
  }
}
