import type { WorkflowClient } from '@temporalio/client';
import type { temporal } from '@temporalio/proto';
import { findOriginal } from '../../packages/tools/shared/embedded-payload.ts';
import { readKeyId } from '../../packages/tools/shared/encrypted.ts';
import { sha256Hex } from '../contract/canonical.ts';
import type { KeylessWorker } from '../lib/payload-guard.ts';
import type { Ledger } from '../store/ledger.ts';
import { toSafeText } from '../values/plain-text.ts';

type HistoryEvent = temporal.api.history.v1.IHistoryEvent;
type NamedWorker = Extract<KeylessWorker, { identity: string }>;

const RUN = 'operators';
const MAX_NAME = 200;

/** Records a worker without the payload key, which alerts operators. Each worker gets one entry an hour at most. */
export async function recordKeylessWorker(
  worker: KeylessWorker,
  workflows: WorkflowClient,
  ledger: Pick<Ledger, 'append'>,
): Promise<void> {
  const named = 'identity' in worker ? worker : await findInHistory(worker.workflowId, workflows);
  const body = { worker: toSafeText(named.identity, MAX_NAME), taskQueue: toSafeText(named.taskQueue, MAX_NAME) };
  const time = new Date().toISOString();
  const entryId = `${RUN}/worker.refused/${sha256Hex(JSON.stringify(body))}/${time.slice(0, 13)}`;
  await ledger.append([{ entryId, run: RUN, agent: null, type: 'worker.refused', time, body }]);
}

/** The identity is empty if the worker has only copied encrypted payloads, which look like anyone else's. */
async function findInHistory(workflowId: string, workflows: WorkflowClient): Promise<NamedWorker> {
  const events = (await workflows.getHandle(workflowId).fetchHistory()).events ?? [];
  const findEvent = (id: unknown): HistoryEvent | undefined => events[Number(id) - 1];
  const ownQueue = events[0]?.workflowExecutionStartedEventAttributes?.taskQueue?.name ?? '';
  for (const event of events.toReversed()) {
    const activity = event.activityTaskCompletedEventAttributes;
    if (activity && isPlain(activity.result)) {
      const scheduled = findEvent(activity.scheduledEventId)?.activityTaskScheduledEventAttributes;
      return { identity: activity.identity ?? '', taskQueue: scheduled?.taskQueue?.name ?? '' };
    }
    const started =
      event.activityTaskScheduledEventAttributes ?? event.startChildWorkflowExecutionInitiatedEventAttributes;
    const completed = event.workflowExecutionCompletedEventAttributes;
    if (!(started?.input && isPlain(started.input)) && !(completed && isPlain(completed.result))) continue;
    const task = findEvent((started ?? completed)?.workflowTaskCompletedEventId)?.workflowTaskCompletedEventAttributes;
    return { identity: task?.identity ?? '', taskQueue: ownQueue };
  }
  return { identity: '', taskQueue: ownQueue };
}

function isPlain(payloads: temporal.api.common.v1.IPayloads | null | undefined): boolean {
  return readKeyId(findOriginal(payloads?.payloads?.[0] ?? {})) === undefined;
}
