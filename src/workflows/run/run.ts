import { allHandlersFinished, condition, workflowInfo } from '@temporalio/workflow';
import type { OpenRequest } from '../../contract/approval/request-progress.ts';
import type { UnknownSignal } from '../../contract/approval/signal-names.ts';
import type { Verdict } from '../../contract/approval/terms.ts';
import type { RunOrderAnswer } from '../../contract/run/order.ts';
import type {
  JudgedRunMessages,
  PassInput,
  PassResult,
  RunJudgeInput,
  RunMessage,
  RunProgress,
  RunSignal,
  Step,
  StepEnd,
} from '../../contract/run/run-progress.ts';
import type { RunReport } from '../../contract/run/run.ts';
import { waitingSignal } from '../shared/internal-messages.ts';
import { MessageQueue } from '../shared/message-queue.ts';
import { ShownRun } from '../shared/waiting.ts';
import { startStage, type StageHandle } from './start-stage.ts';
import { hasPatch } from '../shared/patches.ts';

type Kind = RunMessage['kind'] | RunSignal['kind'];

const ORDER_SIGNALS: readonly Kind[] = ['pause', 'resume', 'revoke', 'cancel', 'redirect'];

/**
 * What the workflow of a run knows between its steps.
 *
 * No method is `async`. A further `await` could let a stage that ends in the same workflow task give its command
 * first, and existing histories would not replay.
 */
export class Run {
  private readonly messages = new MessageQueue<Kind, RunOrderAnswer>();
  private readonly shown = new ShownRun();
  private readonly stages = new Map<string, StageHandle>();
  private progress: RunProgress = { version: -1, begin: [], stop: [] };
  /** The decisions in this history that were passed on, refused, or ignored by an earlier version. */
  private handledDecisions = 0;

  /** Set when the run has ended. */
  get report(): RunReport | undefined {
    return this.progress.report;
  }

  get hasStatusAttribute(): boolean | undefined {
    return this.progress.hasStatusAttribute;
  }

  /** Whether messages wait to be judged, or more stages to be started. */
  get hasWork(): boolean {
    return this.messages.length > 0 || this.progress.hasMore === true;
  }

  get isDecisionNext(): boolean {
    const kind = this.messages.firstKind;
    return kind !== undefined && isForRequests(kind);
  }

  get holdsDecisions(): boolean {
    // A malformed order can be an objection too.
    return this.messages.has((kind) => isForRequests(kind) || ORDER_SIGNALS.includes(kind));
  }

  /** Updates complete after their answer, so the workflow waits for them before it ends or continues as new. */
  get hasAnsweredAll(): boolean {
    return allHandlersFinished();
  }

  get shouldContinueAsNew(): boolean {
    return this.report === undefined && workflowInfo().continueAsNewSuggested;
  }

  receive(kind: RunMessage['kind'], payload?: unknown): void {
    this.messages.receive(kind, payload);
  }

  receiveDecision(verdict: Verdict, payload: unknown): void {
    if (!hasPatch('takesAllSignals')) {
      this.handledDecisions += 1;
      return;
    }
    // Two suffice, because a signal without a request id counts only if there is one.
    const listed = this.shown.listOpen().slice(0, 2);
    this.messages.receive(verdict, payload, { listed: listed.map(({ requestId }) => requestId) });
  }

  receiveUnknown(signal: UnknownSignal): void {
    // A request may report itself before the run has a handler for that. The opening reads it from the database.
    if (signal.name !== waitingSignal.name && hasPatch('takesAllSignals')) this.messages.receive('unknown', signal);
  }

  listOpenRequests(): OpenRequest[] {
    return this.report === undefined ? this.shown.listOpen() : [];
  }

  operate(payload: unknown): Promise<RunOrderAnswer> {
    return this.messages.ask('operate', payload);
  }

  /** Shows or removes an open request in Temporal's web interface. */
  showRequest(payload: unknown): void {
    this.shown.update(payload);
  }

  open(progress: RunProgress): void {
    if (progress.warning !== undefined) this.shown.warn(progress.warning);
    if (progress.waiting !== undefined) this.shown.showAll(progress.waiting);
    this.advance(progress);
  }

  /** Returns false if there is still no work after the timeout. */
  waitForWork(timeoutMs: number): Promise<boolean> {
    return condition(() => this.hasWork, timeoutMs);
  }

  /** Waits until there is work, the report can be returned, or the history has become long. */
  waitForChange(): Promise<void> {
    return condition(() => {
      if (this.hasWork) return true;
      if (this.report !== undefined) return this.hasAnsweredAll;
      return this.shouldContinueAsNew && hasPatch('continuesWhileWaiting');
    });
  }

  /** Returns the first messages, with what the workflow knows. They stay queued until they are answered. */
  nextBatch(): RunJudgeInput {
    const messages = this.messages.peekBatch(isForRun);
    return { seen: this.progress.version, messages, atWork: [...this.stages.keys()] };
  }

  /** Returns the first decisions. They end before an order, because a later approval must not overtake a pause. */
  nextDecisions(): PassInput {
    return { signals: this.messages.peekBatch(isForRequests), earlierDecisions: this.handledDecisions };
  }

  applyPassed({ signals }: PassInput, { refusals }: PassResult): void {
    this.handledDecisions += signals.filter(({ kind }) => kind !== 'unknown').length;
    this.messages.answerBatch(signals.map(() => null));
    this.shown.addRefusals(refusals);
  }

  apply(batch: RunJudgeInput, { answers, refusals, ...progress }: JudgedRunMessages): void {
    if (answers !== undefined) {
      for (const { kind, payload } of batch.messages)
        if (kind === 'ended') this.stages.delete((payload as StepEnd).path);
      this.messages.answerBatch(answers);
    }
    this.shown.addRefusals(refusals);
    this.advance(progress);
  }

  private advance(progress: RunProgress): void {
    this.progress = progress;
    for (const step of progress.begin) this.start(step);
    for (const path of progress.stop) this.stages.get(path)?.cancel();
  }

  private start(step: Step): void {
    const stage = startStage(step, (end) => {
      if (step.kind === 'gate') this.shown.update({ requestId: step.requestId });
      this.messages.add('ended', end);
    });
    this.stages.set(step.path, stage);
  }
}

function isForRequests(kind: Kind): kind is RunSignal['kind'] {
  return kind === 'approve' || kind === 'reject' || kind === 'unknown';
}

function isForRun(kind: Kind): kind is RunMessage['kind'] {
  return !isForRequests(kind);
}
