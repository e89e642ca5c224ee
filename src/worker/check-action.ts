import { randomUUID } from 'node:crypto';
import { ActivityExecutionFailedError, type Client } from '@temporalio/client';
import { TimeoutFailure } from '@temporalio/common';
import { checkDraft, type ExecutorActivities } from '../activities/dispatch/executor-activities.ts';
import type { ExecutorDeps } from '../activities/dispatch/executor-deps.ts';
import type { ActionCheck, CheckAction, FactsAnswer } from '../activities/approval/request-deps.ts';
import type { Draft } from '../contract/dispatch/draft.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import { errorMessage } from '../contract/text.ts';
import { waitAtMost } from '../lib/wait.ts';
import { sanitizeError } from '../lib/without-secrets.ts';
import type { Store } from '../store/open.ts';

// The activity that opens a request, including this check, has 10 seconds.
const CHECK_MS = 5_000;
const ONE_ATTEMPT = {
  taskQueue: TASK_QUEUES.executor,
  scheduleToCloseTimeout: CHECK_MS,
  retry: { maximumAttempts: 1 },
};
const TOO_SLOW: ActionCheck = { unchecked: `the check took longer than ${CHECK_MS / 1_000} seconds` };

/**
 * Returns a function that asks an executor to check an action before people are asked, because only executors have the
 * credentials. Without an answer in time, people are asked anyway, and the action is checked again before its
 * execution.
 */
export function createActionChecker(client: Client, { executors }: Store): CheckAction {
  return async (draft, isApproved = false) => {
    try {
      const alive = await executors.listAlive(new Date().toISOString());
      if (alive.length === 0) return { unchecked: 'no executor is running' };
      return await client.activity
        .typed<ExecutorActivities>()
        .execute('check', { ...ONE_ATTEMPT, id: `check/${draft.id}/${randomUUID()}`, args: [{ draft, isApproved }] });
    } catch (error) {
      const cause = error instanceof ActivityExecutionFailedError ? error.cause : error;
      if (cause instanceof TimeoutFailure) return TOO_SLOW;
      return { unchecked: sanitizeError(errorMessage(cause)) };
    }
  };
}

/** Returns a function that has an executor look up an action's facts. Without an answer, the action waits. */
export function createFactsRequester(
  client: Client,
  { executors }: Store,
): (draft: Draft) => Promise<FactsAnswer | undefined> {
  return async (draft) => {
    const alive = await executors.listAlive(new Date().toISOString());
    if (alive.length === 0) return undefined;
    return client.activity
      .typed<ExecutorActivities>()
      .execute('provideFacts', { ...ONE_ATTEMPT, id: `facts/${draft.id}/${randomUUID()}`, args: [{ draft }] })
      .catch(() => undefined);
  };
}

/** Like {@link createActionChecker}, for a process that is an executor itself and so needs no activity. */
export function createLocalChecker(deps: ExecutorDeps): CheckAction {
  return async (draft, isApproved) => {
    const late = new AbortController();
    try {
      // A kind may ignore the signal.
      const check = await waitAtMost(checkDraft(draft, deps, late.signal, isApproved), CHECK_MS, TOO_SLOW);
      if (check === TOO_SLOW) late.abort();
      return check;
    } catch (error) {
      return { unchecked: sanitizeError(errorMessage(error)) };
    }
  };
}
