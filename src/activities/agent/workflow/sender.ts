import { Context } from '@temporalio/activity';
import { sha256Hex } from '../../../contract/canonical.ts';
import { parseTurnWorkflowId } from '../../../contract/ids.ts';
import { createFailure } from '../../../failures.ts';
import { readStartedEvent } from '../../../lib/read-workflows.ts';
import type { EventSender, Execution } from '../../../policy/agent/earlier-actions.ts';
import type { HistoryPoint } from '../../../policy/agent/record.ts';

// The turn's workflow, and ten levels of sub-agents.
const MAX_LINEAGE = 11;

export interface IdentifiedSender extends EventSender {
  /** The workflow ID of the agent. */
  readonly id: string;
  /** Identifies the execution that numbers the proposals. A reset keeps it, unlike a retry or a continue-as-new. */
  readonly numbering: string;
  /** The event in that execution's history that started `mandateEvent`. */
  readonly historyEventId: number;
}

/** The command with which a workflow has started `mandateEvent`. */
export interface EventCommand {
  readonly parent: Execution;
  readonly historyEventId: number;
  readonly eventWorkflowId: string;
}

/** Identifies who started the calling workflow. Only Temporal is asked, because an event could claim anything. */
export async function requireCallingSender(): Promise<IdentifiedSender> {
  const { client, info } = Context.current();
  const own = info.workflowExecution;
  const started = own && (await readStartedEvent(client.workflow, own));
  if (own === undefined || started?.parent === undefined) throw createStrangerFailure();
  return requireSender({
    parent: started.parent,
    historyEventId: started.parentEventId,
    eventWorkflowId: own.workflowId,
  });
}

export async function requireSender({
  parent,
  historyEventId,
  eventWorkflowId,
}: EventCommand): Promise<IdentifiedSender> {
  const lineage: Execution[] = [];
  let numbering: string | undefined;
  for (let execution = parent; lineage.length < MAX_LINEAGE;) {
    const started = await readStartedEvent(Context.current().client.workflow, execution);
    if (started?.parent === undefined) break;
    lineage.push(execution);
    numbering ??= toNumbering(started.originalRunId);
    const turn = parseTurnWorkflowId(execution.workflowId);
    if (turn?.id === started.parent.workflowId) {
      const eventKey = toEventKey(numbering, historyEventId, eventWorkflowId);
      return { ...turn, numbering, historyEventId, lineage, eventWorkflowId, eventKey };
    }
    execution = started.parent;
  }
  throw createStrangerFailure();
}

export function locateEvent({ lineage, historyEventId }: IdentifiedSender): HistoryPoint {
  const { workflowId = '', runId = '' } = lineage[0] ?? {};
  return { workflowId, runId, eventId: historyEventId };
}

export function toNumbering(originalRunId: string): string {
  return toShortHash(originalRunId);
}

export function toEventKey(numbering: string, historyEventId: number, eventWorkflowId: string): string {
  return toShortHash(`${numbering}/${historyEventId}/${eventWorkflowId}`);
}

function toShortHash(text: string): string {
  return sha256Hex(text).slice(0, 12);
}

function createStrangerFailure(): Error {
  return createFailure(
    'InvalidInput',
    `Only a workflow that Mandate started as an agent can send events, along with ${MAX_LINEAGE - 1} levels of its child workflows. Name the workflow in a pipeline's agent.workflow, and start it with: mandate run PIPELINE`,
  );
}
