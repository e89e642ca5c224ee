import { toClient } from '../../activities/recovery/lost-calls.ts';
import { recordActionStart } from '../../activities/recovery/record-action.ts';
import { tryRecordingWorkflowEnd } from '../../activities/recovery/record-end.ts';
import type { RecoveryDeps } from '../../activities/recovery/recovery-deps.ts';
import { readWorkflowStart } from '../../activities/recovery/workflow-history.ts';
import type { ActionCopy } from '../../contract/dispatch/usage.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import { wakeWorkflow } from './workflow.ts';

/** Writes an executor's lost claim with its workflow's result, or as unknown. Each step is safe to repeat. */
export async function restoreAction(copy: ActionCopy, deps: RecoveryDeps): Promise<void> {
  const { workflows, store } = deps;
  const { draftId } = copy.action;
  const workflowId = actionWorkflowId(draftId);
  const workflow = await describeWorkflow(workflows, workflowId);
  if (workflow?.status.name === 'COMPLETED') await tryRecordingWorkflowEnd(workflowId, deps, workflow.runId);
  await recordActionStart(copy, workflow && (await readWorkflowStart(workflows, workflowId, workflow.runId)), deps);

  // Operators reconcile an action through its workflow, which may have failed when it found its request missing.
  const draft = (await store.requests.get(draftId))?.state.draft;
  if (draft?.status === 'needs_reconciliation') await wakeWorkflow(toClient(workflows), { workflowId, draft });
}
