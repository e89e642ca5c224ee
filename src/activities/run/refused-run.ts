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
  await ledger.append([{ entryId: `${workflowId}/refused`, run: runId, agent: null, type: 'run.refused', time, body }]);
}
