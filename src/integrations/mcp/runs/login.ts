import pTimeout from 'p-timeout';
import { renewStoredLogin, type Renewal } from '../oauth/renewal.ts';

// A request that times out ends its session, so a slow renewal has to give up well before that.
const RENEWAL_MS = 20_000;

/** Stops waiting for a renewal that is slow. It still finishes, because its refresh token may already be used up. */
export async function renewInTime(renewal: Renewal, ms = RENEWAL_MS): Promise<void> {
  await pTimeout(renewStoredLogin(renewal), { milliseconds: ms, message: `it took more than ${ms / 1_000} s` });
}
