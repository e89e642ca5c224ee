import { allHandlersFinished, condition, patched, workflowInfo } from '@temporalio/workflow';
import type { RunOrderAnswer } from '../../contract/run/order.ts';
import type {
  JudgedRunMessages,
  RunJudgeInput,
  RunMessage,
  RunProgress,
  Step,
  StepEnd,
} from '../../contract/run/run-progress.ts';
import type { RunReport } from '../../contract/run/run.ts';
import { MessageQueue } from '../shared/message-queue.ts';
import { ShownRun } from '../shared/waiting.ts';
import { startStage, type StageHandle } from './start-stage.ts';

/**
 * What the workflow of a run knows between its steps.
 *
 * No method is `async`. A further `await` could let a stage that ends in the same workflow task give its command
 * first, and existing histories would not replay.
 */
export class Run {
  private readonly messages = new MessageQueue<RunMessage['kind'], RunOrderAnswer>();
  private readonly shown = new ShownRun();
  private readonly stages = new Map<string, StageHandle>();
  private progress: RunProgress = { version: -1, begin: [], stop: [] };

  /** Set when the run has ended. */
  get report(): RunReport | undefined {
    return this.progress.report;
  }

  /** Whether messages wait to be judged, or more stages to be started. */
  get hasWork(): boolean {
    return this.messages.length > 0 || this.progress.hasMore === true;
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

  operate(payload: unknown): Promise<RunOrderAnswer> {
    return this.messages.ask('operate', payload);
  }

  /** Shows or removes an open request in Temporal's web interface. */
  showRequest(payload: unknown): void {
    this.shown.update(payload);
  }

  open(progress: RunProgress): void {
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
      // Runs of earlier releases continue as new only after their next message.
      return this.shouldContinueAsNew && patched('continues while it waits');
    });
  }

  /** Returns the first messages, with what the workflow knows. They stay queued until they are answered. */
  nextBatch(): RunJudgeInput {
    return { seen: this.progress.version, messages: this.messages.peekBatch(), atWork: [...this.stages.keys()] };
  }

  apply(batch: RunJudgeInput, { answers, ...progress }: JudgedRunMessages): void {
    if (answers !== undefined) {
      for (const { kind, payload } of batch.messages)
        if (kind === 'ended') this.stages.delete((payload as StepEnd).path);
      this.messages.answerBatch(answers);
    }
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
