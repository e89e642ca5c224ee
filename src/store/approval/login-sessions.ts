import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

type SessionRow = Tables['sessions'];

// The limit of NIST SP 800-63B-4 for two factors.
const IDLE_MS = 60 * 60_000;

export interface OpenLoginSession extends SessionRow {
  readonly createdAt: string;
}

export function addIdleTimeout(usedAt: string): string {
  return new Date(Date.parse(usedAt) + IDLE_MS).toISOString();
}

/** The sessions of the page. Each has a token and ends with it. */
export function createLoginSessions(database: Database) {
  return {
    async saveLoginSession(session: SessionRow): Promise<void> {
      await database.write((tx) =>
        tx
          .insertInto('sessions')
          .values(session)
          // If the response to a commit was lost, the repeated transaction finds the row that it added.
          .onConflict((conflict) => conflict.column('token').doNothing())
          .execute(),
      );
    },

    get: (tokenId: string): Promise<SessionRow | undefined> =>
      database.read((db) => db.selectFrom('sessions').selectAll().where('token', '=', tokenId).executeTakeFirst()),

    /** Returns the sessions with a valid token, the most recently used first. */
    listActive: (person: string, now: string): Promise<OpenLoginSession[]> =>
      database.read((db) =>
        db
          .selectFrom('sessions')
          .innerJoin('tokens', 'tokens.id', 'sessions.token')
          .selectAll('sessions')
          .select('createdAt')
          .where('person', '=', person)
          .where('revokedAt', 'is', null)
          .where('expiresAt', '>', now)
          .where('usedAt', '>', new Date(Date.parse(now) - IDLE_MS).toISOString())
          .orderBy('usedAt', 'desc')
          .execute(),
      ),

    async recordSessionUse(tokenId: string, time: string): Promise<void> {
      await database.write((tx) =>
        tx.updateTable('sessions').set({ usedAt: time }).where('token', '=', tokenId).execute(),
      );
    },
  };
}
