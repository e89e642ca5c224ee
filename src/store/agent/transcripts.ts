import type { Kysely } from 'kysely';
import type { TranscriptContent, TranscriptEntry } from '../../contract/agent/transcript.ts';
import {
  fitIntoTranscript,
  NO_PROGRESS,
  type TranscriptAddition,
  type TranscriptProgress,
} from '../../policy/transcript/progress.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

export interface TranscriptTurn {
  readonly run: string;
  readonly stage: string;
  readonly turn: number;
}

export interface TranscriptEvent extends TranscriptTurn {
  /** The ID that the agent's next request gets, such as that for this turn's plan. */
  readonly requestId: string;
  /** Unique within the run. */
  readonly eventKey: string;
  readonly time: string;
}

/** The turns of a stage that lead to the same request. */
export interface TranscriptPart {
  readonly stage: string;
  readonly requestId: string;
}

export interface EntryFilter {
  readonly run: string;
  readonly stage?: string | undefined;
  /** Default: all. */
  readonly requestIds?: readonly string[] | undefined;
  readonly after?: number | undefined;
  readonly limit: number;
  readonly newestFirst?: boolean;
}

/** A run's entries are only appended, and become visible in the order of their positions. */
export function createTranscripts(database: Database) {
  return {
    /** Adds what `describe` returns, unless the event has been added before. */
    async append(event: TranscriptEvent, describe: (before: TranscriptProgress) => TranscriptAddition): Promise<void> {
      const { run, stage, turn, requestId, eventKey, time } = event;
      await database.write(async (tx) => {
        const owner = await tx
          .selectFrom('runs')
          .select('prunedAt')
          .where('id', '=', run)
          // Parallel stages share the positions. SQLite needs no lock, because this transaction is the only writer.
          .$if(database.kind === 'postgresql', (query) => query.forUpdate())
          .executeTakeFirst();
        // Nothing would ever erase these entries.
        if (owner?.prunedAt !== null || (await hasEvent(tx, event))) return;

        const { contents, progress } = fitIntoTranscript(describe((await findProgress(tx, event)) ?? NO_PROGRESS));
        if (contents.length === 0) return;
        const last = await tx
          .selectFrom('transcripts')
          .select('position')
          .where('run', '=', run)
          .orderBy('position', 'desc')
          .limit(1)
          .executeTakeFirst();
        const rows = contents.map((content, index) => {
          const isLast = index === contents.length - 1;
          return {
            run,
            position: (last?.position ?? 0) + index + 1,
            stage,
            turn,
            requestId,
            eventKey: isLast ? eventKey : null,
            progress: isLast ? JSON.stringify(progress) : null,
            content: JSON.stringify({ time, ...content }),
          };
        });
        await tx.insertInto('transcripts').values(rows).execute();
      });
    },

    hasEvent: (event: TranscriptEvent): Promise<boolean> => database.read((db) => hasEvent(db, event)),

    /** Returns undefined if Mandate has called no model in this turn. */
    findProgress: (turn: TranscriptTurn): Promise<TranscriptProgress | undefined> =>
      database.read((db) => findProgress(db, turn)),

    /** Oldest first. */
    listParts: (run: string): Promise<TranscriptPart[]> =>
      database.read((db) =>
        db
          .selectFrom('transcripts')
          .select(['stage', 'requestId'])
          .where('run', '=', run)
          .groupBy(['stage', 'requestId'])
          .orderBy(({ fn }) => fn.min('position'))
          .execute(),
      ),

    /** Doesn't check who may see them. */
    async listEntries(filter: EntryFilter): Promise<TranscriptEntry[]> {
      const { run, stage, requestIds, after = 0, limit, newestFirst = false } = filter;
      if (requestIds?.length === 0) return [];
      const rows = await database.read((db) =>
        db
          .selectFrom('transcripts')
          .select(['position', 'stage', 'turn', 'content'])
          .where('run', '=', run)
          .where('position', '>', after)
          .$if(stage !== undefined, (query) => query.where('stage', '=', stage ?? ''))
          .$if(requestIds !== undefined, (query) => query.where('requestId', 'in', requestIds ?? []))
          .orderBy('position', newestFirst ? 'desc' : 'asc')
          .limit(limit)
          .execute(),
      );
      return rows.map(({ content, ...place }) =>
        Object.assign(place, JSON.parse(content) as TranscriptContent & { time: string }),
      );
    },
  };
}

async function hasEvent(db: Kysely<Tables>, { run, eventKey }: TranscriptEvent): Promise<boolean> {
  const query = db.selectFrom('transcripts').select('position');
  return (await query.where((eb) => eb.and({ run, eventKey })).executeTakeFirst()) !== undefined;
}

async function findProgress(
  db: Kysely<Tables>,
  { run, stage, turn }: TranscriptTurn,
): Promise<TranscriptProgress | undefined> {
  const row = await db
    .selectFrom('transcripts')
    .select('progress')
    .where((eb) => eb.and({ run, stage, turn }))
    .orderBy('position', 'desc')
    .limit(1)
    .executeTakeFirst();
  return row?.progress ? (JSON.parse(row.progress) as TranscriptProgress) : undefined;
}
