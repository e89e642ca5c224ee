import { expect, it } from 'vitest';
import { readErrorCause, readGrounds } from '../../src/policy/old-data/sentences.ts';

it.each([
  ['Withdrawn by agent support.', 'withdrawn'],
  ['The approval expired before the agent made the call again.', 'approval_unused'],
  ['Another request replaced request r1. Find the new request with: mandate inbox', 'superseded'],
  ['Request r1 was cancelled before a decision.', 'cancelled_undecided'],
  ['The action was cancelled before an executor started it.', 'cancelled_unstarted'],
  ['The action was not executed, because run r1 has ended. Start a new run.', 'run_ended'],
  ['The facts of this call have changed, so a new request asks again.', 'facts_changed'],
  ['A reworded call has started since the approval, so a new request asks again.', 'overtaken'],
  ['The rules now have other terms for this call, so a new request replaces this one.', 'rules_changed'],
  ['Action r1 has executed the same arguments.', 'already_done'],
  ['No approver decided about the action before the deadline.', 'undecided'],
  ['The action expired before an executor started the action.', 'start_overdue'],
  ['The workflow of request r1 was terminated before the action started.', 'workflow_terminated'],
  ['Mandate could not reach its Temporal server, so the tool was not started.', 'unstarted'],
  ['The agent did not report the outcome within 60 seconds.', 'report_overdue'],
  ['The database was restored to a time before an earlier execution of this call.', 'restored'],
  ['Rule refund (line 3) now denies this call: too much', 'now_denied'],
  ['Rejected by ana: too much', 'rejected'],
  ['Rejected by ana: too much (in request r1)', 'rejected_earlier'],
])('reads the error "%s" only if it has no cause', (error, code) => {
  expect(readErrorCause({ error }).code).toBe(code);
  expect(readErrorCause({ error, errorCause: { code: 'other' } }).code).toBe('other');
});

it.each([
  ['no rule names this call', { code: 'no_rule' }],
  ['in shop, the rules file requires an approval for this call', { code: 'rule_asks', prefix: 'in shop, ' }],
  ['the call exceeds the budget of 3 calls per 1d', { code: 'over_budget', budget: '3 calls per 1d' }],
  ['ana allowed this tool for the session in request r1', { code: 'session_approval', approvedBy: 'ana' }],
  [
    'the condition cannot be evaluated (context.order is missing), so it counts as met: too much',
    { code: 'condition_failed', assumed: 'too much' },
  ],
])('reads the reason "%s" only if it has no grounds', (because, grounds) => {
  expect(readGrounds({ because })).toEqual(grounds);
  expect(readGrounds({ because, grounds: { code: 'other' } })).toEqual({ code: 'other' });
});
