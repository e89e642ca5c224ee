import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { newIds, startAndWait } from './actions.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import { median } from './statistics.ts';

// Transactions after the end of an action, such as notifications.
const SETTLED_AFTER_MS = 300;

/** How often Mandate's store commits for one gated action. The median, since executors tell of themselves in between. */
export async function measureTransactions(
  { client, folder, variants: [, mandate] }: BenchEnvironment,
  samples: number,
): Promise<Figure> {
  const log = path.join(folder, 'data', 'mandate.db-wal');
  const counts: number[] = [];
  for (const id of newIds(samples)) {
    const before = await commitsIn(log);
    await startAndWait(client, mandate, [id]);
    await mandate.approve(id);
    await client.workflow.getHandle(mandate.workflowId(id)).result();
    await sleep(SETTLED_AFTER_MS);
    const after = await commitsIn(log);
    // A log that was begun anew meanwhile tells nothing.
    if (after.salt === before.salt) counts.push(after.commits - before.commits);
  }
  return {
    name: 'commits of one gated action',
    unit: 'commits',
    bare: 0,
    mandate: median(counts),
  };
}

const HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;

/** The commits that SQLite's write-ahead log holds: of each, the last frame has the size of the database. */
async function commitsIn(file: string): Promise<{ readonly salt: string; readonly commits: number }> {
  const log = await readFile(file);
  const pageBytes = log.readUInt32BE(8);
  const salt = log.toString('hex', 16, 24);
  let commits = 0;
  for (let at = HEADER_BYTES; at + FRAME_HEADER_BYTES <= log.length; at += FRAME_HEADER_BYTES + pageBytes) {
    // What is left of the log before this one.
    if (log.toString('hex', at + 8, at + 16) !== salt) break;
    if (log.readUInt32BE(at + 4) > 0) commits += 1;
  }
  return { salt, commits };
}
