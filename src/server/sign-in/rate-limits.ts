import type { HttpBindings } from '@hono/node-server';
import type { Context } from 'hono';
import ipaddr from 'ipaddr.js';
import { RateLimiterMemory } from 'rate-limiter-flexible';
import { isInAnyNetwork } from '../../policy/addresses.ts';

/** Limits requests per minute, counted in this process. */
export interface RateLimiter {
  /** Counts a request. Returns the seconds to wait if it exceeds the limit. */
  consume(what: Rate, who: string): Promise<number | undefined>;
}

const MOST_A_MINUTE = {
  // By address. Tokens cannot be guessed, but attempts load the database and fill the log.
  'failed sign-in': 30,
  // By address, which many people may share.
  'without a session': 300,
  // By person, or by address without a valid token.
  'by the API': 3_000,
  // By agent. A call is two requests, and all sessions of an agent count together.
  'by an agent': 12_000,
  // By person. A page that is shown sends up to one request a second.
  'with a session': 1_200,
} as const;
export type Rate = keyof typeof MOST_A_MINUTE;

export function createRateLimiter(overrides: Partial<Record<Rate, number>> = {}): RateLimiter {
  const limiters = Object.fromEntries(
    Object.entries({ ...MOST_A_MINUTE, ...overrides }).map(([what, points]) => [
      what,
      new RateLimiterMemory({ points, duration: 60 }),
    ]),
  );
  return {
    async consume(what, who) {
      try {
        await limiters[what]?.consume(who);
        return undefined;
      } catch (refused) {
        if (refused instanceof Error) throw refused;
        return Math.ceil((refused as { msBeforeNext: number }).msBeforeNext / 1_000);
      }
    },
  };
}

/** Returns the address of the client, also behind trusted proxies. IPv6 addresses are reduced to their network. */
export function readClientAddress({ env, req }: Context, proxies: readonly string[] = []): string {
  const { incoming } = (env ?? {}) as Partial<HttpBindings>;
  const forwardedFor = (req.header('x-forwarded-for') ?? '').split(',').map((each) => each.trim());
  let address = incoming?.socket.remoteAddress ?? '';
  while (isInAnyNetwork(address, proxies) && forwardedFor.length > 0) address = forwardedFor.pop() ?? '';
  if (!ipaddr.isValid(address)) return 'unknown';
  const read = ipaddr.process(address);
  return read instanceof ipaddr.IPv6
    ? `${read.parts
        .slice(0, 4)
        .map((part) => part.toString(16))
        .join(':')}::/64`
    : read.toString();
}
