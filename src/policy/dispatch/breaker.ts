import type { AttemptOutcome, LimitAlert, Limits } from '../../contract/dispatch/limits.ts';

/** `failed again`: a further attempt of a call whose failure the breaker has already counted. */
export type PermitOutcome = AttemptOutcome | 'failed again';

type BreakerLimits = NonNullable<Limits['breaker']>;

/**
 * The circuit breaker of one tool. If in doubt, it stays open: a probe without a result counts as failed, and a result
 * from an older epoch is ignored.
 */
export type Breaker = ClosedBreaker | OpenBreaker;

interface ClosedBreaker {
  readonly status: 'closed';
  readonly epoch: number;
  readonly consecutive: number;
  readonly total: number;
}

/** Calls are refused until `retryAtMs`. Then the breaker is half-open. */
interface OpenBreaker {
  readonly status: 'open';
  readonly epoch: number;
  readonly consecutive: number;
  readonly retryAtMs: number;
  /** The call that tests a half-open breaker, until its lease expires. */
  readonly probe: { readonly lease: string; readonly untilMs: number } | null;
}

export function createClosedBreaker(epoch: number): ClosedBreaker {
  return { status: 'closed', epoch, consecutive: 0, total: 0 };
}

/** Advances the breaker to `nowMs`. A probe whose lease has expired has failed at that time. */
export function reopenAfterExpiredProbe(breaker: Breaker, limits: BreakerLimits, nowMs: number): Breaker {
  if (breaker.status === 'closed' || breaker.probe === null || nowMs < breaker.probe.untilMs) return breaker;
  return openBreakerForRecoverySeconds(breaker, limits, breaker.probe.untilMs);
}

/** Returns until when calls are refused, or undefined if the next call passes. */
export function breakerRefusesUntilMs(breaker: Breaker, nowMs: number): number | undefined {
  if (breaker.status === 'closed') return undefined;
  const untilMs = breaker.probe?.untilMs ?? breaker.retryAtMs;
  return untilMs > nowMs ? untilMs : undefined;
}

/** Admits a call. On a half-open breaker, it becomes the probe. */
export function admitCall(breaker: Breaker, limits: BreakerLimits, lease: string, nowMs: number): Breaker {
  if (breaker.status === 'closed') return breaker;
  return { ...breaker, probe: { lease, untilMs: nowMs + limits.probeLeaseSeconds * 1_000 } };
}

/** Records the result of a call of the current epoch. */
export function recordCallResultInBreaker(
  breaker: Breaker,
  limits: BreakerLimits,
  { lease, outcome }: { readonly lease: string; readonly outcome: PermitOutcome },
  nowMs: number,
): { breaker: Breaker; alerts: LimitAlert[] } {
  return breaker.status === 'closed'
    ? recordCallWhileClosed(breaker, limits, outcome, nowMs)
    : recordProbe(breaker, limits, { lease, outcome }, nowMs);
}

function recordCallWhileClosed(
  breaker: ClosedBreaker,
  limits: BreakerLimits,
  outcome: PermitOutcome,
  nowMs: number,
): { breaker: Breaker; alerts: LimitAlert[] } {
  switch (outcome) {
    case 'waiting':
    case 'failed again':
      return { breaker, alerts: [] };
    case 'success':
      return { breaker: { ...breaker, consecutive: 0 }, alerts: [] };
    case 'failure':
    case 'unknown': {
      const failed = { ...breaker, consecutive: breaker.consecutive + 1, total: breaker.total + 1 };
      const opens = failed.consecutive >= limits.threshold || failed.total >= (limits.totalThreshold ?? Infinity);
      return opens
        ? { breaker: openBreakerForRecoverySeconds(breaker, limits, nowMs), alerts: ['breaker_opened'] }
        : { breaker: failed, alerts: [] };
    }
  }
}

/** Records the result of a call if it is the breaker's probe. */
function recordProbe(
  breaker: OpenBreaker,
  limits: BreakerLimits,
  { lease, outcome }: { readonly lease: string; readonly outcome: PermitOutcome },
  nowMs: number,
): { breaker: Breaker; alerts: LimitAlert[] } {
  // The call was admitted while the breaker was not configured, so it was no probe.
  if (breaker.probe?.lease !== lease) return { breaker, alerts: [] };
  switch (outcome) {
    case 'waiting':
      return { breaker: { ...breaker, probe: null }, alerts: [] };
    case 'success':
      return { breaker: createClosedBreaker(breaker.epoch + 1), alerts: ['breaker_closed'] };
    case 'failure':
    case 'unknown':
      return { breaker: openBreakerForRecoverySeconds(breaker, limits, nowMs), alerts: [] };
    case 'failed again': {
      const reopened = openBreakerForRecoverySeconds(breaker, limits, nowMs);
      return { breaker: { ...reopened, consecutive: breaker.consecutive }, alerts: [] };
    }
  }
}

/** Returns the breaker that a failure has opened. */
function openBreakerForRecoverySeconds(
  { epoch, consecutive }: Breaker,
  limits: BreakerLimits,
  failedAtMs: number,
): OpenBreaker {
  return {
    status: 'open',
    epoch: epoch + 1,
    consecutive: consecutive + 1,
    retryAtMs: failedAtMs + limits.recoverySeconds * 1_000,
    probe: null,
  };
}
