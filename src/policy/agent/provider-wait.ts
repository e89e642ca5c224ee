const MINUTE_MS = 60_000;
// For a provider that does not say when its limit ends.
const UNKNOWN_LIMIT_MS = 15 * MINUTE_MS;
// Keeps a limit that has already ended from starting the client again and again.
const SHORTEST_MS = 5_000;
// The waits double from one minute. They last for an hour in an outage, and outlast a limit of five hours.
const MAX_WAITS = { outage: 6, 'usage limit': 8 } as const;

/**
 * Returns when to ask a model's provider again, or undefined to give up. `earlierWaits` counts the waits after which
 * the agent could not work. `endMs` is the end of a usage limit, as reported.
 */
export function nextAttemptMs(
  cause: keyof typeof MAX_WAITS,
  earlierWaits: number,
  nowMs: number,
  endMs = nowMs + UNKNOWN_LIMIT_MS,
): number | undefined {
  if (earlierWaits >= MAX_WAITS[cause]) return undefined;
  const backoffMs = MINUTE_MS * 2 ** earlierWaits;
  if (cause === 'outage') return nowMs + backoffMs;
  return Math.max(endMs, nowMs + (earlierWaits === 0 ? SHORTEST_MS : backoffMs));
}
