import { randomUUID } from 'node:crypto';
import type { AttemptOutcome } from '../../contract/dispatch/limits.ts';
import {
  admitCall,
  breakerRefusesUntilMs,
  createClosedBreaker,
  recordCallResultInBreaker,
  reopenAfterExpiredProbe,
  type Breaker,
} from '../../policy/dispatch/breaker.ts';

type BreakerTerms = Parameters<typeof admitCall>[1];

const DEFAULT_BREAKER = { threshold: 3, recoverySeconds: 30, probeLeaseSeconds: 120 };

/** The circuit breakers of tools that only read. They are kept in memory. */
export interface ReadBreakers {
  readonly breakers: Map<string, Breaker>;
  /** The `hardening` settings. */
  readonly limits?: { readonly breaker?: BreakerTerms | null | undefined } | undefined;
}

export interface BreakerLease {
  readonly id: string;
  readonly epoch: number;
}

/** Admits a call, or returns how long the breaker stays open. */
export function passReadBreaker(
  { breakers, limits }: ReadBreakers,
  key: string,
): BreakerLease | { readonly openSeconds: number } {
  const [id, nowMs] = [randomUUID(), Date.now()];
  if (limits?.breaker === null) return { id, epoch: 0 };
  const terms = limits?.breaker ?? DEFAULT_BREAKER;
  const breaker = reopenAfterExpiredProbe(breakers.get(key) ?? createClosedBreaker(0), terms, nowMs);
  const untilMs = breakerRefusesUntilMs(breaker, nowMs);
  if (untilMs !== undefined) return { openSeconds: Math.ceil((untilMs - nowMs) / 1_000) };
  breakers.set(key, admitCall(breaker, terms, id, nowMs));
  return { id, epoch: breaker.epoch };
}

export function recordInReadBreaker(
  { breakers, limits }: ReadBreakers,
  key: string,
  lease: BreakerLease,
  outcome: AttemptOutcome,
): void {
  const current = breakers.get(key);
  if (current?.epoch !== lease.epoch) return;
  const terms = limits?.breaker ?? DEFAULT_BREAKER;
  breakers.set(key, recordCallResultInBreaker(current, terms, { lease: lease.id, outcome }, Date.now()).breaker);
}
