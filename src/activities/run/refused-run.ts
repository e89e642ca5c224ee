import type { JsonObject } from '../../contract/json.ts';
import type { Store } from '../../store/open.ts';
import type { ActivityCall } from '../approval/activity-call.ts';

/** Records why a run can't start or continue, which alerts operators. Nobody may be waiting for its failure. */
export async function recordRefusedRun(
  runId: string,
  { workflowId, nowMs }: ActivityCall,
  body: JsonObject & { readonly reason: string },
  { ledger }: Pick<Store, 'ledger'>,
): Promise<void> {
  const time = new Date(nowMs).toISOString();
  // A refused ID can be used again, and that run can be lost.
  const entryId = `${workflowId}/${body['isLost'] === true ? 'lost' : 'refused'}`;
  await ledger.append([{ entryId, run: runId, agent: null, type: 'run.refused', time, body }]);
}
