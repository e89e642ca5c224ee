// The loop of a request, which both `approval` and `action` run. The workflow decides nothing itself. It collects
// messages and waits for timers, and each activity changes the request's row in one transaction and returns the next
// step: wait, carry out, look up or end.
//
// The order in the loop matters. Messages come first, so a decision that arrived before the deadline counts even if no
// worker was running at the time. Once `carryOut` is scheduled, a cancellation races with its claim, and whichever
// changes the row first wins. The workflow only ends once no message is waiting, and once an activity has recorded the
// end. A completed workflow whose end is missing from the database therefore proves that the database was restored.
//
// If the worker dies, Temporal replays the history and the loop continues where it was. Temporal may then repeat an
// activity that had already committed. The repeat sees that the row has moved on, changes nothing, and returns the next
// step. `carryOut` is the exception, because it's never retried.
//
// A cancellation is only a message. If it interrupted the loop, an effect that is running would lose its outcome.

import { CancellationScope, continueAsNew, setHandler } from '@temporalio/workflow';
import type { ApprovalResult } from '../contract/approval/request.ts';
import type { DispatchOutcome } from '../contract/dispatch/dispatch.ts';
import { openRequestsQuery, signals, updates } from './messages.ts';
import { goOnSignal, heldMessagesQuery, holdsDecisionsQuery } from './shared/internal-messages.ts';
import { Request } from './request/request.ts';
import { refuseCronRepeat } from './shared/cron.ts';
import { handleSignals, readArguments } from './shared/signals.ts';
import { hasPatch } from './shared/patches.ts';

/**
 * Asks people to decide about one exact action, and waits until the request is approved, rejected, expired, cancelled
 * or superseded. Takes an `ApprovalRequest`. Fails as InvalidInput or InvalidRequest if no decision could satisfy it.
 */
export async function approval(input: unknown): Promise<ApprovalResult> {
  return (await runRequest('approval', input)) as ApprovalResult;
}

/** Waits for APPROVE or REJECT until the deadline, and executes an approved action at most once. */
export async function runRequest(
  kind: 'approval' | 'action',
  input: unknown,
): Promise<ApprovalResult | DispatchOutcome> {
  refuseCronRepeat();
  const outside = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const request = new Request();
    handleSignals(
      {
        [signals.approve.name]: (payload) => request.receive('approve', payload),
        [signals.reject.name]: (payload) => request.receive('reject', payload),
        APPROVE: (payload) => hasPatch('takesAllSignals') && request.receive('approve', payload),
        REJECT: (payload) => hasPatch('takesAllSignals') && request.receive('reject', payload),
        [signals.supersede.name]: (payload) => request.receive('supersede', payload),
        [goOnSignal.name]: () => request.receive('changed'),
      },
      (signal) => hasPatch('takesAllSignals') && request.receive('unknown', signal),
    );
    setHandler(openRequestsQuery, () => request.listOpen(), OPEN_REQUESTS);
    setHandler(holdsDecisionsQuery, () => request.holdsRejections);
    setHandler(heldMessagesQuery, () => request.heldMessages);
    // Signals of the first task were sent before its updates, so they are handled first.
    setHandler(updates.decide, (...args) => request.decide(readArguments(args)), DECIDE);
    void outside.cancelRequested.catch(() => request.receive('cancel'));
    if (kind === 'action') setHandler(updates.reconcile, (...args) => request.settle(readArguments(args)), RECONCILE);

    // Asks people, unless a rule or a standing approval decides.
    await request.open(kind, input);
    for (;;) {
      const next = request.showNextStep();
      // An activity judges each message, because any client can send one.
      if (request.hasMessages) await request.judge();
      else if (request.canClose) {
        if (next.do !== 'end') await continueAsNew(input);
        else if (await request.close()) return next.result;
      } else if (next.do === 'wait') {
        // A durable timer. When it fires, a reminder, an escalation or the default `onTimeout` applies.
        const isTimedOut = !(await request.waitForChange(next));
        if (isTimedOut) await request.applyDeadline();
      } else {
        request.dispatchOnce(next);
        await request.waitForChange(next);
      }
    }
  });
}

const OPEN_REQUESTS = { description: 'lists this request with its digest, while it waits for a decision' };
const DECIDE = {
  description:
    'decides the request and returns the answer: {by, verdict, reason?, digest?, decisionId?, group?, edits?, despite?, proof?}',
};
const RECONCILE = {
  description: 'reconciles an unknown outcome: {by, outcome: happened | did_not_happen, url?, reason?, workerDied?}',
};
