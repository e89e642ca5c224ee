import type { Client } from '@temporalio/client';
import type { RightsDeps } from '../activities/approval/current-rights.ts';
import { findNewViolation } from '../activities/approval/tightened-rules.ts';
import { signalWorkflow } from '../integrations/calls/workflow.ts';
import { readPages } from '../store/operations/pages.ts';

// Limits the states that are held in memory.
const REQUESTS_AT_ONCE = 200;

/**
 * Returns work that wakes the open requests that fall short of this worker's approval rules, so that their workflows
 * end them. The rules only change with a restart, so it does nothing once it has succeeded.
 */
export function createApprovalRulesCheck(client: Client, deps: RightsDeps): (stopping: AbortSignal) => Promise<void> {
  const { requests } = deps.store;
  let isDone = Object.keys(deps.approvalRules).length === 0;
  return async (stopping) => {
    if (isDone) return;
    const query = { createdBefore: new Date().toISOString(), limit: REQUESTS_AT_ONCE };
    const pages = readPages<{ id: string }>((last) => requests.listOpen({ ...query, afterId: last?.id ?? '' }));
    for await (const page of pages) {
      const states = await requests.listStates({ ids: page.map(({ id }) => id), limit: REQUESTS_AT_ONCE });
      for (const state of states) {
        if (stopping.aborted) return;
        if ((await findNewViolation(state, deps)) !== undefined) await signalWorkflow(client, state);
      }
    }
    isDone = true;
  };
}
