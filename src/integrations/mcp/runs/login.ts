import { setTimeout as sleep } from 'node:timers/promises';
import { renewStoredLogin, type Renewal } from '../oauth/renewal.ts';

// A request that times out ends its session, so a slow renewal has to give up well before that.
const RENEWAL_MS = 20_000;

/** Stops waiting for a renewal that is slow. It still finishes, because its refresh token may already be used up. */
export async function renewInTime(renewal: Renewal, ms = RENEWAL_MS): Promise<void> {
  const finished = new AbortController();
  const timeout = sleep(ms, undefined, { signal: finished.signal }).then(() => {
    throw new Error(`it took more than ${ms / 1_000} s`);
  });
  await Promise.race([renewStoredLogin(renewal), timeout]).finally(() => finished.abort());
}
