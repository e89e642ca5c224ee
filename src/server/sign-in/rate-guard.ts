import type { Context } from 'hono';
import { logToStderr } from '../log.ts';
import type { PageEnv, ServerOptions } from '../routes.ts';
import { createRateLimiter, readClientAddress, type Rate } from './rate-limits.ts';

/** Counts a request, and returns an error text if its client exceeds a rate limit. */
export type RateGuard = (context: Context<PageEnv>, what: Rate, person?: string) => Promise<string | undefined>;

export function createRateGuard({ page, mostAMinute, log = logToStderr }: ServerOptions): RateGuard {
  const rates = createRateLimiter(mostAMinute);
  return async (context, what, person) => {
    const who = person ?? readClientAddress(context, page?.proxies);
    const seconds = await rates.consume(what, who);
    if (seconds === undefined) return undefined;
    log({ level: 'WARN', message: 'too many requests', what, who });
    context.header('Retry-After', String(seconds));
    return `There were too many requests. Try again in ${seconds} seconds.`;
  };
}
