import { Client, type ActivityExecutionInfo, type WorkflowClient } from '@temporalio/client';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { actionWorkflowId, callActivityId } from '../../contract/ids.ts';
import type { Store } from '../../store/open.ts';
import type { LostWorkflow } from '../../store/recovery.ts';

const PAGE = 500;

/**
 * Returns the claims that Temporal has copied since a time and that the database lacks, and the time of
 * the latest copy. A claim is committed before it is copied.
 */
export async function findLostCalls(
  { origin, since }: { readonly origin: string; readonly since: string },
  { workflows, store }: { readonly workflows: WorkflowClient; readonly store: Pick<Store, 'toolCalls'> },
): Promise<{ readonly lost: LostWorkflow[]; readonly lastMs: number }> {
  const prefix = callActivityId(origin, '');
  const lost: LostWorkflow[] = [];
  const page = new Map<string, ActivityExecutionInfo>();
  let lastMs = 0;
  const checkPage = async (): Promise<void> => {
    for (const id of await store.toolCalls.findUnclaimed([...page.keys()])) {
      const { activityRunId: runId = '', scheduleTime } = page.get(id) ?? {};
      lost.push({ id: prefix + id, runId, type: 'toolCall', closedAt: scheduleTime?.toISOString() ?? '' });
    }
    page.clear();
  };
  for await (const copy of toClient(workflows).activity.list(
    `ActivityType = "${TOOL_CALL}" AND StartTime > "${since}"`,
  )) {
    lastMs = Math.max(lastMs, copy.scheduleTime?.getTime() ?? 0);
    if (copy.activityId.startsWith(prefix)) page.set(copy.activityId.slice(prefix.length), copy);
    if (page.size === PAGE) await checkPage();
  }
  await checkPage();
  return { lost, lastMs };
}

/** An action that has ended is lost twice, as a workflow and as a claim. Returns it once, as the workflow. */
export function omitClaimsOfWorkflows<Lost extends LostWorkflow>(lost: readonly Lost[]): Lost[] {
  const ids = new Set(lost.map(({ id }) => id));
  const toWorkflowId = (copyId: string): string => actionWorkflowId(copyId.split('/').slice(2).join('/'));
  return lost.filter(({ id, type }) => type !== 'toolCall' || !ids.has(toWorkflowId(id)));
}

export function toClient({ connection, options }: WorkflowClient): Client {
  return new Client({ connection, namespace: options.namespace, dataConverter: options.dataConverter });
}
