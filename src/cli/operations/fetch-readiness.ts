import type { Readiness } from '../../server/health.ts';
import { CommandError } from '../errors.ts';

// The process needs at most two seconds for its checks.
const ANSWER_WITHIN_MS = 5_000;

/** Asks the process at this address whether it is ready. Throws NoServer if no process of Mandate answers. */
export async function fetchReadiness(base: string): Promise<Readiness> {
  const url = new URL('/ready', base);
  const response = await fetch(url, { signal: AbortSignal.timeout(ANSWER_WITHIN_MS) }).catch((cause: unknown) => {
    throw new CommandError('NoServer', `No process answers at ${url.origin}.`, {
      cause,
      hint: 'Workers answer at the address in their MANDATE_HEALTH, and the page at its own.',
    });
  });
  const answer = ((await response.json().catch(() => undefined)) ?? {}) as Partial<Readiness>;
  const { ready, checks, stoppedItself } = answer;
  if (typeof ready === 'boolean' && typeof checks === 'object')
    return { ready, checks, ...(stoppedItself === true && { stoppedItself }) };
  throw new CommandError(
    'NoServer',
    `${url.origin} is not a health address of Mandate: it answers ${response.status}.`,
  );
}
