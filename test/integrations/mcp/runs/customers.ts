import type { Action } from '../../../../src/contract/action.ts';
import { actionWorkflowId } from '../../../../src/contract/ids.ts';
import { castVote } from '../../../support/cast-vote.ts';
import { until } from '../../../support/until.ts';
import type { Prompt } from '../../../workflows/workflow-agent/model.ts';
import type { Run } from '../../../workflows/workflow-agent/world.ts';
import { act, show, someone, type CrmWorld } from './crm-world.ts';
import type { CrmCall } from './crm.ts';

// An executor counts as alive for 30 seconds after its last heartbeat.
const PATIENCE_SECONDS = 240;

/** An activity as a workflow's history has it. */
export interface Activity {
  readonly type: string;
  readonly taskQueue: string;
  readonly scheduledBy: string;
  readonly startedBy: string | undefined;
}

/** A run that reads its customer and then plans "open, close", together with its model, approver and operator. */
export class Customer {
  readonly name = someone();
  readonly server: string;
  readonly run: Run;
  readonly decisions = new Set<string>();
  /** A word for each plan and each series of reads, which its calls carry in `by`. */
  private readonly plans: string[] = [];
  private readonly readings: string[] = [];
  private readonly world: CrmWorld;
  private readonly gate: string | undefined;
  private answered = 0;

  /** `open` only answers once the file `gate` exists. */
  constructor(world: CrmWorld, run: Run, server: string, gate?: string) {
    this.world = world;
    this.run = run;
    this.server = server;
    this.gate = gate;
  }

  listCallsByPlan(): CrmCall[][] {
    return this.plans.map((by) => this.world.listCalls(by));
  }

  listCallsByReading(): CrmCall[][] {
    return this.readings.map((by) => this.world.listCalls(by));
  }

  async listCodes(): Promise<string[]> {
    return (await this.world.listActions(this.run)).map(({ errorCause, status }) => errorCause?.code ?? status);
  }

  async findExecutorPid(): Promise<number> {
    const agent = await this.world.mandate.store.agents.get(this.run.agentId);
    return Number.parseInt(agent?.sessions?.executor ?? '');
  }

  /** Returns the activities of each action. */
  async listActionActivities(): Promise<Activity[][]> {
    const actions = await this.world.mandate.store.agents.listAcceptedProposals(this.run.agentId);
    return Promise.all(actions.map(({ draftId }) => this.listActivities(actionWorkflowId(draftId))));
  }

  /** Returns the activities of each read and proposal of the first turn. */
  async listEventActivities(): Promise<Activity[][]> {
    const { events } = await this.run.turn().fetchHistory();
    const ids = events!.flatMap((each) => each.startChildWorkflowExecutionInitiatedEventAttributes?.workflowId ?? []);
    return Promise.all(ids.map((id) => this.listActivities(id)));
  }

  /** Answers whatever the run is waiting for. Returns whether it has ended. */
  async attend(): Promise<boolean> {
    const { world, run } = this;
    const { store } = world.mandate;
    for (const prompt of world.model.list(run.id).slice(this.answered)) {
      this.answered += 1;
      this.answer(prompt);
    }
    for (const { requestId, draft, question } of await store.requests.listStates({ run: run.id, limit: 100 })) {
      if (draft?.status === 'needs_reconciliation') await this.reconcile(requestId, draft.request.action);
      if (question?.approval.status !== 'pending' || this.decisions.has(requestId)) continue;
      this.decisions.add(requestId);
      await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });
    }
    return (await store.runs.get(run.id))?.endedAt !== undefined;
  }

  private answer(prompt: Prompt): void {
    const { name, server, gate } = this;
    const isClosed = prompt.turn.earlier.some(
      ({ action, status }) => action.kind === `${server}/close` && status === 'completed',
    );
    const last = prompt.messages.at(-1)?.content ?? [];
    if (isClosed || last[0]?.toolName === 'propose') return prompt.finish();

    const hasRead = last.length > 0 && prompt.results.every((each) => (each as { outcome: string }).outcome === 'read');
    if (hasRead && last.length > 1) return prompt.call(show(server, { by: this.readings.at(-1) }));
    const by = someone();
    (hasRead ? this.plans : this.readings).push(by);
    if (hasRead) return prompt.call(act(`${server}/open`, { name, by, until: gate }), act(`${server}/close`, { by }));
    prompt.call(...Array.from({ length: 3 }, () => show(server, { name, by })));
  }

  private async reconcile(draftId: string, action: Action): Promise<void> {
    const { by } = action.payload as { by: string };
    const hasRun = this.world.listCalls(by).some(({ tool }) => action.kind.endsWith(`/${tool}`));
    const outcome = hasRun ? 'happened' : 'did_not_happen';
    await this.world.client.reconcile(draftId, { outcome, by: 'ana', reason: "The server's log says so" });
  }

  private async listActivities(workflowId: string): Promise<Activity[]> {
    const events = (await this.world.mandate.client.workflow.getHandle(workflowId).fetchHistory()).events ?? [];
    const starts = events.flatMap((each) => each.activityTaskStartedEventAttributes ?? []);
    return events.flatMap(({ eventId, activityTaskScheduledEventAttributes: scheduled }) => {
      if (!scheduled) return [];
      const task = events[Number(scheduled.workflowTaskCompletedEventId) - 1]?.workflowTaskCompletedEventAttributes;
      return {
        type: scheduled.activityType?.name ?? '',
        taskQueue: scheduled.taskQueue?.name ?? '',
        scheduledBy: task?.identity ?? '',
        startedBy: starts.find((each) => Number(each.scheduledEventId) === Number(eventId))?.identity ?? undefined,
      };
    });
  }
}

/** Attends to the customers until `isDone`, or by default until their runs have ended. */
export async function attend(
  customers: readonly Customer[],
  what = "the runs' ends",
  isDone?: () => boolean | Promise<boolean>,
): Promise<void> {
  const look = async () => {
    const ends = await Promise.all(customers.map((each) => each.attend()));
    return isDone === undefined ? ends.every(Boolean) : isDone();
  };
  await until(what, look, PATIENCE_SECONDS);
}
