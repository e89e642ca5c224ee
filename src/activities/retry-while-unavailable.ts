import { asyncLocalStorage } from '@temporalio/activity';
import { isGrpcServiceError } from '@temporalio/client';
import type { RetryIfUnavailable } from '../agent-runtime/turn-recorder.ts';
import { retry } from '../lib/retry.ts';
import { getErrorCode, StoreUnavailable } from '../store/database/unavailable.ts';

/**
 * Retries work while the database or Temporal is unavailable or the disk is full, as long as `shouldRetry` returns
 * true. Protects work that must not be lost, such as an effect or an agent's turn. The work must be safe to repeat.
 */
export function retryWhileUnavailable<T>(shouldRetry: () => boolean, work: () => Promise<T>): Promise<T> {
  return retry(work, {
    ...PAUSES,
    shouldRetry(error, attempt) {
      if (!isUnavailable(error) || !shouldRetry()) return false;
      const log = asyncLocalStorage.getStore()?.log;
      if (attempt === 1)
        log?.warn('waiting for the database, the Temporal server or disk space', { error: String(error) });
      return true;
    },
  });
}

export function retryUntilAborted(signal: AbortSignal): RetryIfUnavailable {
  return (step) => retryWhileUnavailable(() => !signal.aborted, step);
}

// A full disk, or an exceeded quota.
const DISK_FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT']);
// A full disk fails immediately. All other calls have already waited some seconds.
const PAUSES = { minTimeout: 50, maxTimeout: 1_000 };

// The gRPC status code.
const UNAVAILABLE = 14;

function isUnavailable(error: unknown): boolean {
  if (error instanceof StoreUnavailable || DISK_FULL.has(getErrorCode(error))) return true;
  const fault = isGrpcServiceError(error) || !(error instanceof Error) ? error : error.cause;
  if (!isGrpcServiceError(fault)) return false;
  const code: number = fault.code;
  return code === UNAVAILABLE;
}
