import { Context } from '@temporalio/activity';
import { MissingKey } from '../../../../packages/tools/shared/encrypted.ts';
import { EVENT_WORKFLOW } from '../../../contract/ids.ts';
import { errorMessage } from '../../../contract/text.ts';
import { isKeyless } from '../../../lib/payload-guard.ts';
import { readPayload } from '../../../lib/read-payload.ts';
import { describeWorkflow, toDate } from '../../../lib/read-workflows.ts';
import { isRecord } from '../../../values/own-value.ts';
import { cancelWorkflow } from '../../cancel-workflow.ts';
import type { PlanDeps } from '../../plan/prepare-step.ts';
import { handleWorkflowEvent } from './events.ts';
import { requireSender } from './sender.ts';

/**
 * Judges the events that a completed workflow didn't wait for. Temporal neither starts nor cancels a child once its
 * parent has closed, so `void propose(…); return` would otherwise be dropped silently.
 */
export async function handleUnawaitedEvents(workflowId: string, deps: PlanDeps): Promise<void> {
  const { client } = Context.current();
  const turn = await describeWorkflow(client.workflow, workflowId);
  const unanswered = turn?.pending.children.filter(({ workflowTypeName }) => workflowTypeName === EVENT_WORKFLOW) ?? [];
  if (turn === undefined || unanswered.length === 0) return;

  const parent = { workflowId, runId: turn.runId };
  const history = (await client.workflow.getHandle(workflowId, turn.runId).fetchHistory()).events ?? [];
  const cancelled = history.map(
    (event) => event.requestCancelExternalWorkflowExecutionInitiatedEventAttributes?.workflowExecution?.workflowId,
  );
  for (const { eventId, eventTime, startChildWorkflowExecutionInitiatedEventAttributes: command } of history) {
    const historyEventId = Number(eventId);
    if (!command?.workflowId || !unanswered.some(({ initiatedId }) => Number(initiatedId) === historyEventId)) continue;
    if (cancelled.includes(command.workflowId)) {
      await cancelWorkflow(command.workflowId);
      continue;
    }
    const input = command.input?.payloads?.[0];
    const start = { parentId: workflowId, workflowId: command.workflowId, input, written: toDate(eventTime) };
    if (await isKeyless(client, start)) continue;
    const sender = await requireSender({ parent, historyEventId, eventWorkflowId: command.workflowId });
    const event = await readPayload(client, input).catch(toUndecodable);
    // Nobody is left to get a read's result.
    if (isRecord(event) && event['type'] === 'read') continue;
    await handleWorkflowEvent(event, sender, deps);
  }
}

function toUndecodable(error: unknown): { readonly undecodable: string } {
  if (error instanceof MissingKey) throw error;
  return { undecodable: errorMessage(error) };
}
