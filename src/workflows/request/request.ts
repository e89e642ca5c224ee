// The little that a request's workflow remembers: its unjudged messages, its next step, and the latest version of its
// row.
//
// Each change of the row raises its version, except for the marks that `mandate restore` adds. The workflow passes the
// highest version that it has seen to each activity that judges messages or executes, as `seen`. Temporal keeps that
// number outside the database, so a row with a lower version can only mean that the database went back in time. The
// request then ends without starting anything. If an attempt may have begun in the lost time (`mayHaveBegun`), its
// outcome becomes unknown instead of "not executed".
//
// At most one attempt or lookup is in flight, and it runs beside the loop, so that decisions are still answered during
// a long effect. The guarantee doesn't rest on that. If an operator resets the workflow, it forgets all of this and
// calls `carryOut` again, which finds that the row is no longer `approved`.

import { allHandlersFinished, CancellationScope, condition, workflowInfo } from '@temporalio/workflow';
import type {
  EffectStep,
  JudgedMessages,
  NextRequestStep,
  OpenRequest,
  RequestMessage,
  RequestProgress,
} from '../../contract/approval/request-progress.ts';
import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { ReconcileAnswer } from '../../contract/dispatch/dispatch.ts';
import { requestIdOf } from '../../contract/ids.ts';
import { collectParts } from '../../contract/parts.ts';
import { copyPlan, judge, open, settle } from '../shared/activities.ts';
import { MessageQueue } from '../shared/message-queue.ts';
import { listIfOpen, ShownRequest } from '../shared/waiting.ts';
import { dispatchOnce } from './dispatch-once.ts';

// A worker whose clock is slow finds nothing due yet, so the workflow asks it again after this delay.
const TOO_EARLY_MS = 250;

/** What the workflow of a request knows between its steps. */
export class Request {
  private readonly messages = new MessageQueue<RequestMessage['kind'], DecisionAnswer>();
  private readonly requestId = requestIdOf(workflowInfo().workflowId);
  private readonly shown = new ShownRequest(this.requestId);
  private progress: RequestProgress = { version: -1, next: { do: 'wait' } };
  private isOpen = false;
  private attempt: Promise<void> | undefined;
  private copying: Promise<unknown> | undefined;
  private hasLostClaim = false;
  private minTimerMs = 1;

  get hasMessages(): boolean {
    return this.messages.length > 0;
  }

  get holdsRejections(): boolean {
    return this.messages.has((kind) => kind === 'reject' || kind === 'unknown');
  }

  /** The next messages to judge. Only an activity can tell whether they are malformed. */
  get heldMessages(): readonly RequestMessage[] {
    return this.messages.peekBatch();
  }

  /** Whether the workflow may end or continue as new. Updates complete after their answer, so it waits for them. */
  get canClose(): boolean {
    const shouldContinue = this.attempt === undefined && workflowInfo().continueAsNewSuggested;
    return allHandlersFinished() && (this.progress.next.do === 'end' || shouldContinue);
  }

  receive(kind: RequestMessage['kind'], payload?: unknown): void {
    this.messages.receive(kind, payload);
  }

  decide(payload: unknown): Promise<DecisionAnswer> {
    return this.messages.ask('decide', payload);
  }

  listOpen(): OpenRequest[] {
    return listIfOpen({ requestId: this.requestId, ...this.progress.waiting });
  }

  /** Settles an unknown outcome as a person reports it, also after a cancellation. */
  settle(payload: unknown): Promise<ReconcileAnswer> {
    return CancellationScope.nonCancellable(async () => {
      await condition(() => this.isOpen);
      const { answer, ...settled } = await settle({ payload: toSerializable(payload) });
      this.apply(settled);
      return answer;
    });
  }

  async open(kind: 'approval' | 'action', input: unknown): Promise<void> {
    this.progress = await open({ kind, given: toSerializable(input), execution: workflowInfo().firstExecutionRunId });
    this.isOpen = true;
    this.shown.runWorkflowId = this.progress.runWorkflowId;
    this.shown.repeatFailedRemoval(this.progress);
  }

  /** Returns the next step, and shows in Temporal's web interface what it waits for. */
  showNextStep(): NextRequestStep {
    const { next, waiting, version } = this.progress;
    if (next.do !== 'end') this.shown.show(waiting, version);
    return next;
  }

  /** Judges the first messages in order. Then applies passed deadlines, unless there are more messages. */
  async judge(): Promise<void> {
    const messages = this.messages.peekBatch();
    // A restored database may have lost the claim.
    const mayHaveBegun = this.hasLostClaim || this.attempt !== undefined || this.progress.next.do === 'look up';
    const judged = await judge({
      ...this.known,
      messages,
      ...(messages.length === this.messages.length && { untilMs: Date.now() }),
      ...(mayHaveBegun && { mayHaveBegun }),
      ...(this.hasLostClaim && { hasClaimed: true }),
    });
    this.applyJudged(judged);
    if (judged.answers !== undefined) this.messages.answerBatch(judged.answers);
  }

  /** Sends a reminder, asks further approvers, or applies `onTimeout`: whichever is due. */
  async applyDeadline(): Promise<void> {
    this.applyJudged(await judge({ ...this.known, messages: [], untilMs: Date.now() }));
    this.minTimerMs = (dueAtMs(this.progress.next) ?? Infinity) > Date.now() ? 1 : TOO_EARLY_MS;
  }

  /** Returns false if the step became due before anything changed. */
  async waitForChange(next: NextRequestStep): Promise<boolean> {
    const { progress, attempt } = this;
    const hasChanged = (): boolean =>
      this.hasMessages || this.progress !== progress || this.attempt !== attempt || this.canClose;
    const dueMs = attempt === undefined ? dueAtMs(next) : undefined;
    if (dueMs === undefined) {
      await condition(hasChanged);
      return true;
    }
    const timeoutMs = Math.max(dueMs - Date.now(), this.minTimerMs);
    return (await condition(hasChanged, timeoutMs, { summary: describeTimer(next) })) || this.hasMessages;
  }

  /** Starts the step in the background, if it is an effect that is due and no attempt is running. */
  dispatchOnce(next: NextRequestStep): void {
    if (next.do === 'wait' || next.do === 'end' || next.atMs > Date.now()) return;
    this.attempt ??= this.runAttempt(next);
  }

  /**
   * Removes the request from its run, and adds a copy of a long plan to the history. Returns false if messages have
   * arrived in the meantime.
   */
  async close(): Promise<boolean> {
    await this.shown.remove(this.progress.version);
    const { next } = this.progress;
    if (next.do === 'end' && next.isOutline) await (this.copying ??= collectParts((index) => copyPlan({ index })));
    return !this.hasMessages && allHandlersFinished();
  }

  private async runAttempt(step: EffectStep): Promise<void> {
    const answer = await dispatchOnce(step, this.progress.version);
    this.attempt = undefined;
    if ('version' in answer) return this.apply(answer);
    this.progress = { ...this.progress, version: Math.max(this.progress.version, answer.seen) };
    this.hasLostClaim ||= answer.hasClaimed;
    const { lost: error, errorCause } = answer;
    this.messages.add('lost', errorCause === undefined ? error : { error, errorCause });
  }

  private get known(): { readonly seen: number; readonly shownOn?: string } {
    const { version: seen, waiting } = this.progress;
    return waiting?.shownOn === undefined ? { seen } : { seen, shownOn: waiting.shownOn };
  }

  private applyJudged(judged: JudgedMessages): void {
    this.apply(judged);
    this.shown.addRefusals(judged.refusals);
  }

  /** Ignores an older answer, because answers can arrive in another order than they were given. */
  private apply(answer: RequestProgress): void {
    if (answer.version >= this.progress.version) this.progress = answer;
    this.shown.repeatFailedRemoval(answer);
  }
}

function dueAtMs(next: NextRequestStep): number | undefined {
  if (next.do === 'end') return undefined;
  return next.do === 'wait' ? next.untilMs : next.atMs;
}

/** Returns the text of the timer in Temporal's web interface. */
function describeTimer(next: NextRequestStep): string {
  if (next.do === 'wait') return next.moment ?? 'the next deadline';
  return next.do === 'look up' ? 'the outcome of the action is looked up again' : 'the approved action is tried again';
}

/**
 * Makes untrusted input safe to pass to an activity. Input that is nested too deeply to be serialised would fail the
 * task forever, so a value that fits no schema replaces it.
 */
function toSerializable(value: unknown): unknown {
  try {
    JSON.stringify(value);
    return value;
  } catch {
    return { tooDeep: true };
  }
}
