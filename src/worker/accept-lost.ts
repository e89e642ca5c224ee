import { WorkflowNotFoundError } from '@temporalio/client';
import { checkGap } from '../activities/recovery/check-gap.ts';
import { tryRecordingWorkflowEnd } from '../activities/recovery/record-end.ts';
import type { RecoveryDeps } from '../activities/recovery/recovery-deps.ts';
import { restoreCall } from '../integrations/calls/restore.ts';
import type { Store } from '../store/open.ts';
import type { LostWorkflow } from '../store/recovery.ts';

export interface AcceptedWorkflow extends LostWorkflow {
  /** The reason why its outcome could not be written. */
  readonly error?: string;
}

/**
 * Writes the outcome of each workflow that the database has lost. A workflow that Temporal no longer knows is accepted
 * without one.
 */
export async function acceptLostWorkflows(
  deps: RecoveryDeps & { readonly store: Pick<Store, 'gaps' | 'ledger' | 'recovery'> },
): Promise<AcceptedWorkflow[]> {
  const { recovery } = deps.store;
  const accepted: AcceptedWorkflow[] = [];
  for (const each of await recovery.listUnacceptedLostWorkflows()) {
    const error = await tryRecordEnd(each, deps);
    await recovery.acceptLostWorkflow(each.id);
    accepted.push(error === undefined ? each : { ...each, error });
  }
  // A running process may have noticed the restore since the comparison.
  await checkGap(deps);
  return accepted;
}

async function tryRecordEnd({ id, runId, type }: LostWorkflow, deps: RecoveryDeps): Promise<string | undefined> {
  if (type === 'toolCall')
    return (await restoreCall(id, deps)) ? undefined : 'Temporal has deleted its copy of this call';
  try {
    return (await tryRecordingWorkflowEnd(id, deps, runId))
      ? undefined
      : "its Temporal history doesn't contain enough to rebuild it";
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return 'Temporal has deleted the history of this workflow';
    throw error;
  }
}
