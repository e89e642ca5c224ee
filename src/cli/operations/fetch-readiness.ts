import type { Readiness } from '../../server/health.ts';
import { CommandError } from '../errors.ts';

// The process needs at most two seconds for its checks.
const ANSWER_WITHIN_MS = 5_000;

/** Asks the process at this address whether it is ready. Throws NoServer if no process of Mandate answers. */
export async function fetchReadiness(base: string): Promise<Readiness> {
  const url = new URL('/ready', base);
  const response = await fetch(url, { signal: AbortSignal.timeout(ANSWER_WITHIN_MS) }).catch((cause: unknown) => {
    throw new CommandError('NoServer', `Nothing is responding at ${url.origin}.`, {
      cause,
      hint: 'For a worker, use the address in its MANDATE_HEALTH. For the web UI, use its URL.',
    });
  });
  const answer = ((await response.json().catch(() => undefined)) ?? {}) as Partial<Readiness>;
  const { ready, checks, stoppedItself } = answer;
  if (typeof ready === 'boolean' && typeof checks === 'object')
    return { ready, checks, ...(stoppedItself === true && { stoppedItself }) };
  throw new CommandError('NoServer', `${url.origin} isn't a Mandate health endpoint: it returned ${response.status}.`);
}
