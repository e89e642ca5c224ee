import { CancellationScope, continueAsNew, setHandler, workflowInfo } from '@temporalio/workflow';
import type { RunReport } from '../contract/run/run.ts';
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
import { Run } from './run/run.ts';
import { judgeRun, openRun } from './shared/activities.ts';
import { handleSignals } from './shared/signals.ts';

// The server rejects a continue-as-new when a message arrives with it, and the worker has to replay the history. So a
// run waits until no message has arrived for this time.
const QUIET_MS = 1_000;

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
    const run = new Run();
    handleSignals({
      [pauseSignal.name]: (payload) => run.receive('pause', payload),
      [resumeSignal.name]: (payload) => run.receive('resume', payload),
      [revokeSignal.name]: (payload) => run.receive('revoke', payload),
      [cancelSignal.name]: (payload) => run.receive('cancel', payload),
      [redirectSignal.name]: (payload) => run.receive('redirect', payload),
      [goOnSignal.name]: () => run.receive('goOn'),
    });
    // Signals of the first task were sent before its updates, so they are handled first.
    setHandler(operateUpdate, (payload) => run.operate(payload), OPERATE);
    setHandler(waitingSignal, (payload) => run.showRequest(payload));
    void outside.cancelRequested.catch(() => run.receive('withdrawn'));

    // Starts the first stages.
    run.open(await openRun({ given: input, execution: workflowInfo().firstExecutionRunId }));
    for (;;) {
      if (run.shouldContinueAsNew) {
        const isQuiet = !(await run.waitForWork(QUIET_MS));
        // The input is left out, so that a run that the database has lost cannot start again.
        if (isQuiet && run.hasAnsweredAll) await continueAsNew();
      }
      await run.waitForChange();
      if (run.hasWork) {
        const batch = run.nextBatch();
        // Answers the orders, and starts or stops stages.
        run.apply(batch, await judgeRun(batch));
      } else if (run.report !== undefined && run.hasAnsweredAll) return run.report;
    }
  });
}

const OPERATE = {
  description:
    'controls the run and returns the answer: {order: pause | resume | revoke | cancel | redirect, by, reason?, orderId?, proof?}',
};
