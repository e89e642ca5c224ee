import { sql } from 'kysely';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { Database } from '../database/database.ts';
import { ALL, toPersonKey } from './request-lists.ts';

/** The position of a request in the inbox of a person, the most urgent first. */
export interface InboxPlace {
  /** Counted from 1. */
  readonly position: number;
  readonly previous?: string | undefined;
}

/** Queries for the pages besides the inbox. */
export function createRequestPageQueries(database: Database) {
  return {
    /** Returns the rows of the latest closed requests. */
    async listClosedRows(limit: number): Promise<InboxRow[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('requests')
          .select('summary')
          .where('decidedAt', 'is not', null)
          .orderBy('decidedAt', 'desc')
          .limit(limit)
          .execute(),
      );
      return rows.flatMap(({ summary }) => (summary === null ? [] : [JSON.parse(summary) as InboxRow]));
    },

    /** Returns whether any action had no approvers, such as an allowed call. */
    async hasUnasked(): Promise<boolean> {
      const row = await database.read((db) =>
        db.selectFrom('requests').select('id').where('summary', 'is', null).limit(1).executeTakeFirst(),
      );
      return row !== undefined;
    },

    /** Returns the ids of open requests with a failed notification. Another channel may have reached their approvers. */
    async listUnnotifiedIds(limit: number): Promise<string[]> {
      const rows = await database.read((db) => {
        const ofOpen = db
          .selectFrom('notices')
          .innerJoin('asked', 'asked.requestId', 'notices.subject')
          .select('notices.subject')
          .where('asked.who', '=', ALL);
        // Must be written like the condition of the partial index.
        const failed = ofOpen.where(sql<boolean>`over like '%"failed"%'`);
        const retried = ofOpen.where('toldAt', 'is', null).where('retryAt', 'is not', null);
        return failed.union(retried).limit(limit).execute();
      });
      return rows.map(({ subject }) => subject);
    },

    /** Places a request among those that are ordered by urgency. `except` names the requests that come before them all. */
    findInboxPosition: (
      person: string,
      { priority, deadline, requestId }: Pick<InboxRow, 'priority' | 'deadline' | 'requestId'>,
      except: readonly string[] = [],
    ): Promise<InboxPlace> =>
      database.read(async (db) => {
        const before = db
          .selectFrom('asked')
          .where('who', '=', toPersonKey(person))
          .$if(except.length > 0, (query) => query.where('requestId', 'not in', except))
          .where(sql<boolean>`(priority, deadline, request_id) < (${priority}, ${deadline}, ${requestId})`);
        const counted = await before.select(({ fn }) => fn.countAll().as('count')).executeTakeFirstOrThrow();
        const previous = await before
          .select('requestId')
          .orderBy('priority', 'desc')
          .orderBy('deadline', 'desc')
          .orderBy('requestId', 'desc')
          .limit(1)
          .executeTakeFirst();
        return { position: Number(counted.count) + 1, previous: previous?.requestId };
      }),
  };
}
