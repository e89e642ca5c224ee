import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@temporalio/client';
import type { Mandate } from '../client/mandate.ts';
import type { MinimumApprovalRules } from '../policy/approval/approval-rules.ts';
import type { Store } from '../store/open.ts';
import type { TestPeople } from './people.ts';

const POLL_MS = 50;

/** What the runs and requests of one test's Mandate share. */
export interface TestSession {
  readonly client: Client;
  readonly library: Mandate;
  readonly store: Store;
  readonly people: TestPeople;
  readonly approvalRules: MinimumApprovalRules;
  readonly requireProofs: boolean;
  readonly timeoutSeconds: number;
  /** Aborts when the test closes its Mandate. */
  readonly closing: AbortSignal;
}

/** Calls `find` until it returns a value. After the session's timeout, throws with the text of `explain`. */
export async function poll<Found>(
  { timeoutSeconds, closing }: Pick<TestSession, 'timeoutSeconds' | 'closing'>,
  find: () => Promise<Found | undefined>,
  explain: () => Promise<string> | string,
): Promise<Found> {
  const giveUpAt = performance.now() + timeoutSeconds * 1_000;
  for (;;) {
    closing.throwIfAborted();
    const found = await find().catch((error: unknown) => {
      closing.throwIfAborted();
      throw error;
    });
    if (found !== undefined) return found;
    if (performance.now() >= giveUpAt)
      throw new Error(
        `${await explain()} The test waited ${timeoutSeconds} s. To wait longer, raise "timeoutSeconds".`,
      );
    await sleep(POLL_MS);
  }
}
