import { WorkflowNotFoundError, type Client, type WorkflowOptions } from '@temporalio/client';
import { TASK_QUEUES } from '../../contract/ids.ts';
import { escapeTemporalMarkup } from '../../contract/temporal-metadata.ts';
import { truncate } from '../../contract/text.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus, hasCallEnded } from '../../policy/call/call-status.ts';
import { NO_WORKFLOW } from '../../store/call/tool-calls.ts';
import type { Changed } from './change.ts';
import { withinTime } from './within-time.ts';

type OpenAction = Pick<ActionRequest, 'workflowId' | 'draft'>;

// Makes the workflow read its request again.
const GO_ON = 'goOn';

/** The client of a trial, whose calls have neither workflows nor copies. It has no methods, so no other use goes unnoticed. */
export const NO_TEMPORAL = Object.freeze({}) as Client;

/** Starts the workflow of an open call, or tells the running one that the call has changed. */
export async function wakeWorkflow(client: Client, request: OpenAction): Promise<void> {
  if (client === NO_TEMPORAL) return;
  await withinTime(client, () =>
    client.workflow.signalWithStart('action', { ...createStart(request), signal: GO_ON, signalArgs: [] }),
  );
}

/** Starts the workflow of an open call, unless it is running. */
export async function startWorkflow(client: Client, request: CallRequest): Promise<void> {
  if (client === NO_TEMPORAL) return;
  await withinTime(client, () => client.workflow.start('action', createStart(request)));
}

/**
 * Starts the workflow of a call that no workflow has opened. One that is older than the call belongs to a duplicate
 * call that a restored database has lost, and would never open this one, so it is replaced.
 */
export async function startMissingWorkflow(client: Client, request: CallRequest): Promise<void> {
  await startWorkflow(client, request);
  const { startTime } = await withinTime(client, () => client.workflow.getHandle(request.workflowId).describe());
  if (startTime.getTime() >= request.createdAtMs) return;
  const start = { ...createStart(request), workflowIdConflictPolicy: 'TERMINATE_EXISTING' } as const;
  await withinTime(client, () => client.workflow.start('action', start));
}

/** Tells the workflow of a changed or ended call, if it has one. Without the signal, it finds out at its next timer. */
export async function signalWorkflow(client: Client, { workflowId }: Pick<CallRequest, 'workflowId'>): Promise<void> {
  if (client === NO_TEMPORAL) return;
  try {
    await withinTime(client, () => client.workflow.getHandle(workflowId).signal(GO_ON));
  } catch (error) {
    if (!(error instanceof WorkflowNotFoundError)) throw error;
  }
}

/** Tells the workflow that a step has passed its action to people, or has ended it. Returns `changed` as it is. */
export async function notifyWorkflow(client: Client, changed: Changed): Promise<Changed> {
  if (changed === 'changed') return changed;
  const { state } = changed;
  const status = getCallStatus(state);
  // Operators settle a held action through its workflow.
  const isNewlyHeld =
    status === 'approved' && state.draft.restoredFrom !== undefined && changed.execution === NO_WORKFLOW;
  if (hasCallEnded(state)) void signalWorkflow(client, state).catch(() => undefined);
  if (status !== 'pending' && !isNewlyHeld) return changed;
  await wakeWorkflow(client, state).catch((error: unknown) => {
    // Workers start a missing workflow later.
    if (changed.execution !== NO_WORKFLOW) throw error;
  });
  return changed;
}

function createStart({ workflowId, draft }: OpenAction): WorkflowOptions & { readonly args: unknown[] } {
  return {
    workflowId,
    taskQueue: TASK_QUEUES.worker,
    args: [draft.request],
    workflowIdReusePolicy: 'ALLOW_DUPLICATE',
    workflowIdConflictPolicy: 'USE_EXISTING',
    staticSummary: truncate(escapeTemporalMarkup(draft.call?.question.title ?? draft.request.action.kind), 100),
  };
}
