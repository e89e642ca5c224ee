import type { Kysely } from 'kysely';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { findEffectStop, type Stop } from '../run/stops.ts';

/** The numbers of drafts by status. */
export interface DraftCounters {
  readonly processed: number;
  readonly executed: number;
  readonly failed: number;
  readonly refused: number;
  /** Approved drafts that are not executed yet. */
  readonly deferred: number;
  readonly unknown: number;
}

/** What stops all effects: the global stop, paused executors, or paused tools. */
export type EffectsPause = Extract<Stop, { kind: 'paused' }>;

export interface ExecutorStatus {
  /** The executors with a heartbeat in the last 30 seconds, the longest running first. */
  readonly alive: readonly Tables['executors'][];
  readonly counters: DraftCounters;
  readonly pause: EffectsPause | null;
}

// Allows one late and one lost heartbeat.
const SEEN_WITHIN_MS = 30_000;

export type Executors = ReturnType<typeof createExecutorRegistry>;

export function createExecutorRegistry(database: Database) {
  return {
    async recordHeartbeat(executor: Tables['executors']): Promise<void> {
      const { seenAt } = executor;
      await database.write((tx) =>
        tx
          .insertInto('executors')
          .values(executor)
          .onConflict((conflict) => conflict.column('id').doUpdateSet({ seenAt }))
          .execute(),
      );
    },

    async unregister(id: string): Promise<void> {
      await database.write((tx) => tx.deleteFrom('executors').where('id', '=', id).execute());
    },

    async findPauseOfAllEffects(): Promise<EffectsPause | null> {
      const stop = await database.read((db) => findEffectStop(db, { run: '', agent: '' }));
      return stop?.kind === 'paused' ? stop : null;
    },

    /** Like `readStatus`, but faster, because it does not count all requests. */
    listAlive(now: string): Promise<ExecutorStatus['alive']> {
      const seenAfter = new Date(Date.parse(now) - SEEN_WITHIN_MS).toISOString();
      return database.read((db) =>
        db.selectFrom('executors').selectAll().where('seenAt', '>=', seenAfter).orderBy('startedAt').execute(),
      );
    },

    /** An executor that shuts down removes its row, while one that dies falls silent. */
    async readPresence(id: string, now: string): Promise<'alive' | 'silent' | 'gone'> {
      const row = await database.read((db) =>
        db.selectFrom('executors').select('seenAt').where('id', '=', id).executeTakeFirst(),
      );
      if (row === undefined) return 'gone';
      return Date.parse(row.seenAt) >= Date.parse(now) - SEEN_WITHIN_MS ? 'alive' : 'silent';
    },

    async readStatus(now: string): Promise<ExecutorStatus> {
      return {
        alive: await this.listAlive(now),
        counters: await database.read(countDraftsByStatus),
        pause: await this.findPauseOfAllEffects(),
      };
    },
  };
}

async function countDraftsByStatus(db: Kysely<Tables>): Promise<DraftCounters> {
  const rows = await db
    .selectFrom('requests')
    .select(({ fn }) => ['status', 'ended', fn.countAll().as('count')])
    .groupBy(['status', 'ended'])
    .execute();
  const countDraftsWithStatus = (...statuses: readonly DraftStatus[]): number =>
    rows
      .filter(({ status }) => statuses.some((each) => each === status))
      // A request without an action also ends as `approved`, and nobody reconciles a relayed tool's ordinary error.
      .filter(({ status, ended }) => ended === 0 || (status !== 'approved' && status !== 'needs_reconciliation'))
      .reduce((sum, row) => sum + Number(row.count), 0);
  const counters = {
    executed: countDraftsWithStatus('completed'),
    failed: countDraftsWithStatus('completed_with_error'),
    refused: countDraftsWithStatus('verify_failed', 'terminal_unrecoverable'),
    deferred: countDraftsWithStatus('approved'),
    unknown: countDraftsWithStatus('needs_reconciliation'),
  };
  return { processed: Object.values(counters).reduce((sum, each) => sum + each), ...counters };
}
