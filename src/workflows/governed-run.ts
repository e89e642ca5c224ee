import { CancellationScope, continueAsNew, setHandler, workflowInfo } from '@temporalio/workflow';
import type { RunReport } from '../contract/run/run.ts';
import { openRequestsQuery, signals, updates } from './messages.ts';
import { goOnSignal, holdsDecisionsQuery, waitingSignal } from './shared/internal-messages.ts';
import { Run } from './run/run.ts';
import { judgeRun, openRun, passDecisions } from './shared/activities.ts';
import { refuseCronRepeat } from './shared/cron.ts';
import { showOutcome } from './shared/search-attributes.ts';
import { handleSignals, readArguments } from './shared/signals.ts';

// The server rejects a continue-as-new when a message arrives with it, and the worker has to replay the history. So a
// run waits until no message has arrived for this time.
const QUIET_MS = 1_000;

/**
 * Runs a pipeline and returns its report. Each stage is a child workflow. An activity judges their results and the
 * orders of operators, and decides which stages start or stop next. Another passes APPROVE and REJECT to the run's
 * requests.
 *
 * Takes a `RunInput`. An invalid pipeline or input fails as InvalidInput before any stage starts.
 *
 * A long history continues as new. The state is in the database, and running stages are adopted as after a reset.
 */
export async function governedRun(input: unknown): Promise<RunReport> {
  refuseCronRepeat();
  const outside = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const run = new Run();
    handleSignals(
      {
        [signals.approve.name]: (payload) => run.receiveDecision('approve', payload),
        [signals.reject.name]: (payload) => run.receiveDecision('reject', payload),
        APPROVE: (payload) => run.receiveDecision('approve', payload),
        REJECT: (payload) => run.receiveDecision('reject', payload),
        [signals.pause.name]: (payload) => run.receive('pause', payload),
        [signals.resume.name]: (payload) => run.receive('resume', payload),
        [signals.revoke.name]: (payload) => run.receive('revoke', payload),
        [signals.cancel.name]: (payload) => run.receive('cancel', payload),
        [signals.redirect.name]: (payload) => run.receive('redirect', payload),
        [goOnSignal.name]: () => run.receive('goOn'),
      },
      (signal) => run.receiveUnknown(signal),
    );
    // Signals of the first task were sent before its updates, so they are handled first.
    setHandler(updates.operate, (...args) => run.operate(readArguments(args)), OPERATE);
    setHandler(waitingSignal, (payload) => run.showRequest(payload));
    setHandler(openRequestsQuery, () => run.listOpenRequests(), OPEN_REQUESTS);
    setHandler(holdsDecisionsQuery, () => run.holdsDecisions);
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
      if (run.isDecisionNext) {
        const decisions = run.nextDecisions();
        // Passes each decision to its request, or records why it has none.
        run.applyPassed(decisions, await passDecisions(decisions));
      } else if (run.hasWork) {
        const batch = run.nextBatch();
        // Answers the orders, and starts or stops stages.
        run.apply(batch, await judgeRun(batch));
      } else if (run.report !== undefined && run.hasAnsweredAll) return showOutcome(run.report, run.hasStatusAttribute);
    }
  });
}

const OPEN_REQUESTS = { description: 'lists the requests that wait for a decision, with their digests' };
const OPERATE = {
  description:
    'controls the run and returns the answer: {order: pause | resume | revoke | cancel | redirect, by, reason?, orderId?, proof?}',
};
