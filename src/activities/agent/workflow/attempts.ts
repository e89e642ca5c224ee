import type { WorkflowClient } from '@temporalio/client';
import { describeWorkflow, readStartedEvent, type DescribedWorkflow } from '../../../lib/read-workflows.ts';
import { isWorkflowOpen } from '../../../lib/workflow-status.ts';
import type { EventSender, Execution } from '../../../policy/agent/earlier-actions.ts';

// An action from further back counts as forgotten, so a person decides.
const MAX_CONTINUATIONS = 200;

/**
 * Tells an ordinary loop from a model that has started over. Two events belong to the same attempt unless a workflow
 * between them has failed, or was cancelled, retried, restarted or reset.
 */
export class Attempts {
  private readonly workflows: WorkflowClient;
  private readonly sender: EventSender;
  private readonly answeredKeys: readonly string[];
  private readonly liveRuns = new Map<string, Promise<string[]>>();

  constructor(workflows: WorkflowClient, sender: EventSender, answeredKeys: readonly string[]) {
    this.workflows = workflows;
    this.sender = sender;
    this.answeredKeys = answeredKeys;
  }

  /** Returns the proposals that were made in the sender's attempt. */
  async selectOwn<Proposal extends { readonly sender?: EventSender }>(all: readonly Proposal[]): Promise<Proposal[]> {
    const isOwn = await Promise.all(all.map(async ({ sender }) => sender !== undefined && this.includes(sender)));
    return all.filter((_, index) => isOwn[index]);
  }

  private async includes(other: EventSender): Promise<boolean> {
    if (other.turnNumber !== this.sender.turnNumber || (await this.hasLostAnswer(other))) return false;
    // Both sides count, because a sub-agent may keep running after its parent has started over.
    const between = [...subtract(other.lineage, this.sender.lineage), ...subtract(this.sender.lineage, other.lineage)];
    return (await Promise.all(between.map((execution) => this.isLive(execution)))).every(Boolean);
  }

  private async hasLostAnswer(other: EventSender): Promise<boolean> {
    if (this.answeredKeys.includes(other.eventKey)) return false;
    const isSameRun = other.lineage[0]?.runId === this.sender.lineage[0]?.runId;
    return isSameRun ? isEventAbandoned(this.workflows, other) : isAnswerLost(this.workflows, other);
  }

  private async isLive({ workflowId, runId }: Execution): Promise<boolean> {
    const runs = this.liveRuns.get(workflowId) ?? this.listLiveRuns(workflowId);
    this.liveRuns.set(workflowId, runs);
    return (await runs).includes(runId);
  }

  /** Returns a workflow's current run and the runs that it continues, or none if the workflow has broken off. */
  private async listLiveRuns(workflowId: string): Promise<string[]> {
    const current = await describeWorkflow(this.workflows, workflowId);
    if (current === undefined || hasBrokenOff(current)) return [];
    const runs: string[] = [];
    let runId: string | undefined = current.runId;
    while (runId !== undefined && runs.length <= MAX_CONTINUATIONS) {
      runs.push(runId);
      runId = (await readStartedEvent(this.workflows, { workflowId, runId }))?.continuedRunId;
    }
    return runs;
  }
}

/** Returns whether a sender may never learn the outcome of a proposal that hasn't been answered yet. */
export async function isAnswerLost(workflows: WorkflowClient, sender: EventSender): Promise<boolean> {
  const [parent] = sender.lineage;
  const described = parent && (await describeWorkflow(workflows, parent.workflowId, parent.runId));
  if (described === undefined) return true;
  // The sender may have received its answer and returned since the agent's record was read.
  const isPending = described.pending.children.some(({ workflowId }) => workflowId === sender.eventWorkflowId);
  return (isPending && !isWorkflowOpen(described.status.name)) || isEventAbandoned(workflows, sender);
}

/** If `mandateEvent` is cancelled or terminated, the model may see an error although the action continues. */
async function isEventAbandoned(workflows: WorkflowClient, { eventWorkflowId }: EventSender): Promise<boolean> {
  const event = await describeWorkflow(workflows, eventWorkflowId);
  return event !== undefined && hasBrokenOff(event);
}

function hasBrokenOff({ isCancelRequested, status: { name } }: DescribedWorkflow): boolean {
  return isCancelRequested || !(isWorkflowOpen(name) || name === 'COMPLETED' || name === 'CONTINUED_AS_NEW');
}

function subtract(executions: readonly Execution[], others: readonly Execution[]): Execution[] {
  return executions.filter(({ runId }) => !others.some((other) => other.runId === runId));
}
