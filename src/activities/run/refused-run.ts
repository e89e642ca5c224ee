import { asyncLocalStorage } from '@temporalio/activity';
import type { JsonObject } from '../../contract/json.ts';
import { isDryStart } from '../../policy/run/dry-run.ts';
import type { Store } from '../../store/open.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { readWorkflowStart } from '../recovery/workflow-history.ts';

/** Records why a run can't start or continue, which alerts operators. Nobody may be waiting for its failure. */
export async function recordRefusedRun(
  runId: string,
  { workflowId, nowMs }: ActivityCall,
  body: JsonObject & { readonly reason: string },
  { ledger }: Pick<Store, 'ledger'>,
): Promise<void> {
  if (body['isLost'] === true && (await isCalledByDryRun(workflowId))) return;
  const time = new Date(nowMs).toISOString();
  // A refused ID can be used again, and that run can be lost.
  const entryId = `${workflowId}/${body['isLost'] === true ? 'lost' : 'refused'}`;
  await ledger.append([{ entryId, run: runId, agent: null, type: 'run.refused', time, body }]);
}

/** Once a restore has lost a run, only its history knows what it was. */
async function isCalledByDryRun(workflowId: string): Promise<boolean> {
  const activity = asyncLocalStorage.getStore();
  const execution = activity?.info.workflowExecution?.runId;
  if (activity === undefined || execution === undefined) return false;
  return isDryStart((await readWorkflowStart(activity.client.workflow, workflowId, execution)).input);
}
