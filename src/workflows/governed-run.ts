import {
  allHandlersFinished,
  CancellationScope,
  condition,
  continueAsNew,
  patched,
  setHandler,
  workflowInfo,
} from '@temporalio/workflow';
import type { RunProgress, RunMessage, StepEnd } from '../contract/run/run-progress.ts';
import type { RunOrderAnswer } from '../contract/run/order.ts';
import type { RunReport } from '../contract/run/run.ts';
import { judgeRun, openRun } from './shared/activities.ts';
import { MessageQueue } from './shared/message-queue.ts';
import {
  cancelSignal,
  goOnSignal,
  operateUpdate,
  pauseSignal,
  redirectSignal,
  resumeSignal,
  revokeSignal,
  waitingSignal,
} from './messages.ts';
import { handleSignals } from './shared/signals.ts';
import { ShownRun } from './shared/waiting.ts';
import { startStage } from './run/start-stage.ts';
import type { StageHandle } from './run/start-stage.ts';

// The server rejects a continue-as-new when a message arrives with it, and the worker has to replay the history. So a
// run waits until no message has arrived for this time.
const QUIET_MS = 1_000;

/**
 * Returns whether the history became long while the run was waiting. Runs of earlier releases continue as new only
 * after their next message.
 */
function isHistoryTooLong(): boolean {
  return workflowInfo().continueAsNewSuggested && patched('continues while it waits');
}

/**
 * Runs a pipeline and returns its report. Each stage is a child workflow. An activity judges their results and the
 * orders of operators, and decides which stages start or stop next.
 *
 * Takes a `RunInput`. An invalid pipeline or input fails as InvalidInput before any stage starts.
 *
 * A long history continues as new. The state is in the database, and running stages are adopted as after a reset.
 */
export async function governedRun(input: unknown): Promise<RunReport> {
  const outside = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const messages = new MessageQueue<RunMessage['kind'], RunOrderAnswer>();
    handleSignals({
      [pauseSignal.name]: (payload) => void messages.receive('pause', payload),
      [resumeSignal.name]: (payload) => void messages.receive('resume', payload),
      [revokeSignal.name]: (payload) => void messages.receive('revoke', payload),
      [cancelSignal.name]: (payload) => void messages.receive('cancel', payload),
      [redirectSignal.name]: (payload) => void messages.receive('redirect', payload),
      [goOnSignal.name]: () => void messages.add('goOn'),
    });
    // Signals of the first task were sent before its updates, so they are handled first.
    setHandler(operateUpdate, (payload) => messages.ask('operate', payload), {
      description:
        'controls the run and returns the answer: {order: pause | resume | revoke | cancel | redirect, by, reason?, orderId?, proof?}',
    });
    const shown = new ShownRun();
    setHandler(waitingSignal, (payload) => shown.update(payload));
    void outside.cancelRequested.catch(() => void messages.add('withdrawn'));

    const runningStages = new Map<string, StageHandle>();
    let progress: RunProgress = await openRun({ given: input, execution: workflowInfo().firstExecutionRunId });
    if (progress.waiting !== undefined) shown.showAll(progress.waiting);
    for (;;) {
      const { version, begin, hasMore = false, stop, report } = progress;
      for (const step of begin) {
        const handleStageEnd = (end: StepEnd): void => {
          if (step.kind === 'gate') shown.update({ requestId: step.requestId });
          messages.add('ended', end);
        };
        runningStages.set(step.path, startStage(step, handleStageEnd));
      }
      for (const path of stop) runningStages.get(path)?.cancel();
      const hasWork = (): boolean => messages.length > 0 || hasMore;
      const canReturnReport = (): boolean => report !== undefined && allHandlersFinished();
      do {
        if (report === undefined && workflowInfo().continueAsNewSuggested) {
          const isQuiet = !(await condition(hasWork, QUIET_MS));
          // The input is left out, so that a run that the database has lost cannot start again.
          if (isQuiet && allHandlersFinished()) await continueAsNew();
        }
        await condition(() => hasWork() || canReturnReport() || (report === undefined && isHistoryTooLong()));
      } while (!hasWork() && !canReturnReport());
      if (!hasWork() && report !== undefined) return report;
      const batch = messages.peekBatch();
      const { answers, ...now } = await judgeRun({ seen: version, messages: batch, atWork: [...runningStages.keys()] });
      progress = now;
      if (answers === undefined) continue;
      for (const { kind, payload } of batch)
        if (kind === 'ended') runningStages.delete((payload as { path: string }).path);
      messages.answerBatch(answers);
    }
  });
}
