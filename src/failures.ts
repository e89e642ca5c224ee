import { ApplicationFailure } from '@temporalio/common';
import type { z } from 'zod';
import { summarizeIssues } from './contract/issues.ts';
import { explainUndecodable } from './contract/undecodable.ts';

/** All failure types. docs/reference/errors.md describes what each means and what to do. */
export const FAILURES = {
  /** The input does not match its schema. Nothing was started or changed. */
  InvalidInput: { retryable: false },
  /** An approval request that no decision could satisfy, or whose timeout would approve something forbidden. */
  InvalidRequest: { retryable: false },
  /** The requester lacks the permission. Nothing was started. */
  NotAllowed: { retryable: false },
  /** A request that is missing after the database was restored from a backup. Its action is not executed. */
  RequestLost: { retryable: false },
  /** A global stop. Nothing starts until an operator resumes. */
  Frozen: { retryable: false },
  /** A named pipeline is invalid or has too many open runs. Nothing was started. */
  Unavailable: { retryable: false },
  /** The effect has not started: no claim was made. The draft stays approved. */
  NothingStarted: { retryable: false },
  /** The effect may or may not have happened. */
  OutcomeUnknown: { retryable: false },
  /** The database does not answer. Retried. */
  StoreUnavailable: { retryable: true },
  /** A channel did not accept a notification. Retried, then recorded. */
  NotDelivered: { retryable: true },
  /** A stored output does not match its checksum. */
  ChecksumMismatch: { retryable: false },
  /** An agent's turn, or a check of its work, failed. */
  AgentFailed: { retryable: false },
} as const;
export type FailureType = keyof typeof FAILURES;

/** Creates a failure. `message` is one line: what failed, the value, and what to do. `details` are for the workflow. */
export function createFailure(
  type: FailureType,
  message: string,
  cause?: unknown,
  details: readonly unknown[] = [],
): ApplicationFailure {
  return ApplicationFailure.create({
    type,
    message,
    details: [...details],
    nonRetryable: !FAILURES[type].retryable,
    ...(cause instanceof Error ? { cause } : {}),
  });
}

/** Throws `InvalidInput` if a workflow could not decode its input. */
export function requireDecoded(input: unknown, subject: string): void {
  const problem = explainUndecodable(input);
  if (problem !== undefined) throw createFailure('InvalidInput', `${subject}: ${problem}`);
}

/** Parses external input. Throws `InvalidInput` with each field, the given value and what is allowed. */
export function parseExternalInput<S extends z.ZodType>(schema: S, value: unknown, subject: string): z.output<S> {
  requireDecoded(value, subject);
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  throw createFailure('InvalidInput', `${subject}: ${summarizeIssues(parsed.error, value)}`);
}
