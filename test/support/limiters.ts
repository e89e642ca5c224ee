import type { AttemptOutcome, LimitAlert, LimitAnswer } from '../../src/contract/dispatch/limits.ts';
import { createDatabase, type Database } from '../../src/store/database/database.ts';
import { openPostgresql } from '../../src/store/database/postgresql.ts';
import { openSqlite } from '../../src/store/database/sqlite.ts';
import { createLimitControls, type Limiters } from '../../src/store/dispatch/limiters.ts';
import { createPauses, type Pauses } from '../../src/store/run/pauses.ts';
import { findEffectStop } from '../../src/store/run/stops.ts';
import type { StoreLocation } from '../../src/store/open.ts';
import { requestRateLimitPermit, type LimitTerms, settleRateLimitPermit } from '../../src/store/dispatch/permits.ts';

export interface TestCall {
  readonly tool: string;
  readonly lease: string;
  readonly atMs: number;
  readonly agent?: string;
  readonly provider?: string;
}

/** The limiters of a database. Each call is a separate transaction, as when effects are claimed and settled. */
export interface TestLimiters {
  readonly database: Database;
  readonly operate: Limiters;
  readonly pauses: Pauses;
  /** Asks like a claim, for which pauses take precedence. */
  readonly ask: (
    call: TestCall,
  ) => Promise<{ answer: LimitAnswer | { kind: 'frozen' }; alerts: readonly LimitAlert[] }>;
  readonly settle: (ended: { lease: string; outcome: AttemptOutcome; atMs: number }) => Promise<readonly LimitAlert[]>;
}

export async function openLimiters(location: StoreLocation, terms: Partial<LimitTerms>): Promise<TestLimiters> {
  const database = createDatabase(
    'url' in location ? await openPostgresql(location.url) : await openSqlite(location.file),
  );
  const limits = { limits: terms.limits, perAgent: terms.perAgent };
  return {
    database,
    operate: createLimitControls(database),
    pauses: createPauses(database),
    ask: ({ atMs, agent = 'packer', ...call }) =>
      database.write(async (tx) => {
        const stop = await findEffectStop(tx, { run: 'run-1', agent, kind: call.tool });
        if (stop?.kind === 'paused') return { answer: { kind: 'frozen' }, alerts: [] };
        return requestRateLimitPermit(database, tx, { ...limits, ...call, agent, now: isoOf(atMs) });
      }),
    settle: ({ atMs, ...ended }) =>
      database.write((tx) => settleRateLimitPermit(database, tx, { ...limits, ...ended, now: isoOf(atMs) })),
  };
}

/** Tests count milliseconds from this time. */
const START_MS = Date.parse('2026-03-01T09:00:00.000Z');

export function isoOf(atMs: number): string {
  return new Date(START_MS + atMs).toISOString();
}
