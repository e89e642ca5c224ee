import type { RetryPolicy } from '../../contract/dispatch/limits.ts';
import { retryDelayMs } from '../../contract/retry.ts';
import type { CallDraft } from './call-request.ts';

// No process waits during these delays, so they can outlast a bank's restart. The customer still hears of a failure
// within minutes.
export const CALL_RETRY: RetryPolicy = { attempts: 6, initialSeconds: 1, factor: 4, maxSeconds: 256 };

export interface PlannedRetry {
  readonly failedAttempts: number;
  readonly retryAtMs: number;
}

/** Returns when a call that has just failed temporarily is tried again, or undefined if the failure is final. */
export function planRetry({ call, expiresAtMs }: CallDraft, nowMs: number): PlannedRetry | undefined {
  const failedAttempts = (call.failedAttempts ?? 0) + 1;
  if (call.isWithdrawnByAgent === true || failedAttempts >= CALL_RETRY.attempts) return undefined;
  const retryAtMs = nowMs + retryDelayMs(CALL_RETRY, failedAttempts);
  return retryAtMs < expiresAtMs ? { failedAttempts, retryAtMs } : undefined;
}

export function describeAttempt(number = 1): string {
  return `attempt ${number} of ${CALL_RETRY.attempts}`;
}

export function isRetryDelayed({ call }: CallDraft, nowMs: number): boolean {
  return call.retryAtMs !== undefined && nowMs < call.retryAtMs;
}
