import { ApplicationFailure } from '@temporalio/common';
import { provenScheduleChange } from '../contract/run/schedule.ts';
import { readRefusalDetails, type RefusalDetails } from '../contract/run/start-refusal.ts';
import { createFailure, type FailureType } from '../failures.ts';
import { requireCanOpen } from './approval/open-request.ts';
import type { RequestDeps } from './approval/request-deps.ts';
import { requireCanStart } from './run/open-run.ts';
import type { RunDeps } from './run/judge-run.ts';
import { verifyOperator } from './run/verify-order.ts';

/** The reason why a run or request would be refused. */
export interface StartRefusal extends RefusalDetails {
  readonly type: FailureType;
  readonly message: string;
}

/**
 * Checks a run or a request before it starts, against the people, channels and rules that only workers know. Each check
 * is a standalone activity, changes nothing, and returns null if the start is allowed.
 */
export interface CheckActivities {
  checkRun(input: { readonly runId: string; readonly request: unknown }): Promise<StartRefusal | null>;
  checkRequest(input: { readonly requestId: string; readonly request: unknown }): Promise<StartRefusal | null>;
  /** Checks that an operator changes a schedule. Temporal itself applies the change. */
  checkSchedule(input: ScheduleChange): Promise<StartRefusal | null>;
}

/** The author of a change, as a name or as a proof. */
export interface ScheduleChange {
  readonly name: string;
  readonly by?: string;
  readonly proof?: string;
}

export function createCheckActivities(deps: RequestDeps & RunDeps): CheckActivities {
  return {
    checkRun: ({ runId, request }) => catchRefusal(requireCanStart(request, runId, deps)),
    checkRequest: ({ requestId, request }) => catchRefusal(requireCanOpen(request, requestId, deps)),
    checkSchedule: (change) => catchRefusal(requireMayChangeSchedule(change, deps)),
  };
}

async function requireMayChangeSchedule({ name, ...author }: ScheduleChange, deps: RunDeps): Promise<void> {
  const times = { createdAtMs: 0, arrivedAtMs: Date.now() };
  const verified = await verifyOperator(author, provenScheduleChange(name), times, deps);
  if (!verified.ok) throw createFailure('NotAllowed', verified.message);
}

async function catchRefusal(check: Promise<void>): Promise<StartRefusal | null> {
  try {
    await check;
    return null;
  } catch (error) {
    if (!(error instanceof ApplicationFailure) || error.nonRetryable !== true) throw error;
    return { type: error.type as FailureType, message: error.message, ...readRefusalDetails(error.details) };
  }
}
