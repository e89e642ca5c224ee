import { randomUUID } from 'node:crypto';
import type { Draft } from '../../contract/dispatch/draft.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import type { CallAttempt } from '../../store/dispatch/calls.ts';
import type { Store } from '../../store/open.ts';
import { waitBrieflyForLog } from '../retry.ts';

type LoggedAction = Pick<Draft, 'id' | 'kind'>;

// Includes the action's lookups, which share the log.
const MAX_LISTED = 200;

/** One attempt's row in the log that `mandate calls` prints. */
export interface AttemptEntry {
  /** Throws if the row can't be saved. */
  saveStart(): Promise<void>;
  /** Never throws, because a logging error must not change the action's outcome. */
  saveEnd(outcome: Exclude<CallAttempt['outcome'], 'begun'>, error?: string): Promise<void>;
}

/** Creates the entry of an attempt that starts now, without saving it. */
export function createAttemptEntry(
  action: LoggedAction,
  number: number,
  { calls }: Pick<Store, 'calls'>,
): AttemptEntry {
  const startedMs = Date.now();
  const time = new Date(startedMs).toISOString();
  const row = { id: randomUUID(), subject: action.id, name: nameAttempts(action), number, time };
  return {
    saveStart: () => calls.saveAttempt({ ...row, outcome: 'begun', error: null, elapsedMs: 0 }),
    saveEnd(outcome, text) {
      const error = text === undefined ? null : sanitizeError(text);
      return waitBrieflyForLog(calls.saveAttempt({ ...row, outcome, error, elapsedMs: Date.now() - startedMs }));
    },
  };
}

/** Returns the attempts of an action that had a temporary failure, oldest first. */
export async function listActionAttempts(
  action: LoggedAction,
  { calls }: Pick<Store, 'calls'>,
): Promise<CallAttempt[]> {
  const logged = await calls.listLatestChronologically({ subject: action.id, limit: MAX_LISTED });
  return logged.filter(({ name }) => name === nameAttempts(action));
}

function nameAttempts({ kind }: LoggedAction): string {
  return `execute ${kind}`;
}
