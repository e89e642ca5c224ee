import type { Transaction } from 'kysely';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

type SessionRow = Tables['sessions'];

// The limit of NIST SP 800-63B-4 for two factors.
const IDLE_MS = 60 * 60_000;
// NIST SP 800-63B-4 requires a new sign-in at least once a day. Idle sessions end earlier.
export const SESSION_MS = 12 * 60 * 60_000;

type SessionTimes = Pick<SessionRow, 'usedAt' | 'rememberedSeconds'> &
  Pick<Tables['tokens'], 'createdAt' | 'expiresAt'>;

export interface OpenLoginSession extends SessionRow, SessionTimes {}

/** Returns when a session ends unless it is used again. `expiresAt` is the latest end, that of its token. */
export function getSessionEnd({ createdAt, usedAt, expiresAt, rememberedSeconds }: SessionTimes): string {
  const usualEndMs = Math.min(Date.parse(usedAt) + IDLE_MS, Date.parse(createdAt) + SESSION_MS);
  const rememberedEndMs = Date.parse(createdAt) + (rememberedSeconds ?? 0) * 1_000;
  return new Date(Math.min(Math.max(usualEndMs, rememberedEndMs), Date.parse(expiresAt))).toISOString();
}

/** Shortens the time for which devices are remembered, from their sign-in. With 0, the usual limits apply to all. */
export async function limitRememberedDevices(tx: Transaction<Tables>, seconds: number): Promise<void> {
  await tx
    .updateTable('sessions')
    .set({ rememberedSeconds: seconds === 0 ? null : seconds })
    .where('rememberedSeconds', '>', seconds)
    .execute();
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
    async listActive(person: string, now: string): Promise<OpenLoginSession[]> {
      const sessions = await database.read((db) =>
        db
          .selectFrom('sessions')
          .innerJoin('tokens', 'tokens.id', 'sessions.token')
          .selectAll('sessions')
          .select(['createdAt', 'expiresAt'])
          .where('person', '=', person)
          .where('revokedAt', 'is', null)
          .where('expiresAt', '>', now)
          .orderBy('usedAt', 'desc')
          .execute(),
      );
      return sessions.filter((session) => getSessionEnd(session) > now);
    },

    async recordSessionUse(tokenId: string, time: string): Promise<void> {
      await database.write((tx) =>
        tx.updateTable('sessions').set({ usedAt: time }).where('token', '=', tokenId).execute(),
      );
    },

    limitRemembered: (seconds: number): Promise<void> => database.write((tx) => limitRememberedDevices(tx, seconds)),
  };
}
