import { randomUUID } from 'node:crypto';
import { ActivityExecutionFailedError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { TimeoutFailure } from '@temporalio/common';
import type { ExecutorActivities } from '../activities/dispatch/executor-activities.ts';
import type { ActionCheck } from '../activities/approval/request-deps.ts';
import type { Draft } from '../contract/dispatch/draft.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import { errorMessage } from '../contract/text.ts';
import { sanitizeError } from '../lib/without-secrets.ts';
import type { Store } from '../store/open.ts';

// The activity that opens a request, including this check, has 10 seconds.
const CHECKED_WITHIN = '5 seconds';

/**
 * Returns a function that asks an executor to check an action before people are asked, because only executors have the
 * credentials. Without an answer in time, people are asked anyway, and the action is checked again before its
 * execution.
 */
export function createActionChecker(client: Client, { executors }: Store): (draft: Draft) => Promise<ActionCheck> {
  return async (draft) => {
    try {
      const alive = await executors.listAlive(new Date().toISOString());
      if (alive.length === 0) return { unchecked: 'no executor is running' };
      return await client.activity.typed<ExecutorActivities>().execute('check', {
        id: `check/${draft.id}/${randomUUID()}`,
        args: [{ draft }],
        taskQueue: TASK_QUEUES.executor,
        scheduleToCloseTimeout: CHECKED_WITHIN,
        retry: { maximumAttempts: 1 },
      });
    } catch (error) {
      const cause = error instanceof ActivityExecutionFailedError ? error.cause : error;
      if (cause instanceof TimeoutFailure) return { unchecked: `the check took longer than ${CHECKED_WITHIN}` };
      return { unchecked: sanitizeError(errorMessage(cause)) };
    }
  };
}
