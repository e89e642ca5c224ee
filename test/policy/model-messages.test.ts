import { describe, expect, it } from 'vitest';
import { describeCall, describeConflict, describeRetryDelay } from '../../src/policy/call/answer.ts';
import type { CallRequest } from '../../src/policy/call/call-request.ts';
import type { LaterCall } from '../../src/policy/call/later-call.ts';
import { toLaterOutcome } from '../../src/policy/call/later-outcome.ts';
import { explainWithdrawal } from '../../src/policy/call/model-messages.ts';

const ID = 'Sa2zp';
const INPUT = { amount: 900 };

function anAction(status: string, asked?: string, more: object = {}): CallRequest {
  const request = { action: { target: { tool: 'refund' }, payload: INPUT } };
  const draft = { status, request, error: 'The bank is closed', call: { sessionId: 'support/kim' }, ...more };
  const question = asked && { approval: { status: asked } };
  return { requestId: ID, createdAtMs: 0, draft, question } as unknown as CallRequest;
}

const PENDING = anAction('pending', 'pending');
const DEFERRED = { deferred: { untilMs: Infinity, reason: 'Ana paused the agent' } };

describe.each([true, false])('the answer to a call (later: %s)', (isLater) => {
  const read = (action: CallRequest, more = {}) => describeCall(action, { callId: '', isLater, ...more });

  it.each([
    ['Pending review. Nothing has been done yet.', read(PENDING)],
    ['Pending review. Nothing has been done yet, and nobody', read(anAction('pending'))],
    ['Already ran:', read(PENDING, { earlier: 'done' })],
    ['In progress: the same call was started earlier', read(PENDING, { earlier: 'running' })],
    ['Outcome unknown: the same call', read(PENDING, { earlier: 'unknown' })],
    ['Still pending.', read(PENDING, { earlier: 'open' })],
    ['Pending review. Nothing has been done. A person declined', read(PENDING, { earlier: 'rejected' })],
    ['Delayed. Nothing has been done yet:', read(anAction('approved', undefined, DEFERRED))],
    ['Delayed. Nothing has been done yet, because', describeRetryDelay(PENDING)],
    ["Outcome unknown: Mandate's database", read(anAction('approved', undefined, { ...DEFERRED, restoredFrom: 'x' }))],
    ['In progress: the same call is already running', read(anAction('executing'))],
    ['Outcome unknown.', read(anAction('needs_reconciliation'))],
    ['Already ran: this call', read(anAction('completed'))],
    ['Not done: The bank is closed. You may', read(anAction('completed_with_error'))],
    ['Not done: The bank is closed. Tell the user that it was declined', read(anAction('rejected', 'rejected'))],
    ['Not done: The bank is closed. Tell the user that it could not', read(anAction('expired'))],
    ['Not done: refund was already requested', describeConflict(PENDING, true)],
  ])('starts with "%s", says what to tell the user, and has at most one ID, at the end', (opening, answer) => {
    const { message } = answer as { message: string };

    expect(message.slice(0, opening.length)).toBe(opening);
    expect(message).toMatch(/tell the user/i);
    expect(message).not.toMatch(/approved|executed/i);
    expect(message.replace(/ \((?:request|action) Sa2zp\)$/, '')).not.toContain(ID);
  });
});

describe('the outcome of a call with later', () => {
  const later = { agent: 'support', session: 'kim', tool: 'refund', content: { input: INPUT } } as unknown as LaterCall;

  it('leaves the verdict to a result, which may be a refusal', () => {
    const { message, summary } = toLaterOutcome(later, anAction('completed'), 'done', 'discount too large');

    expect(summary).toMatch(/^Finished: the call refund \{"amount":900\} has run\./);
    expect(message).toBe(`${summary} Result: discount too large`);
  });

  it('quotes no result that is an object, because the tool may hide parts of it', () => {
    expect(toLaterOutcome(later, anAction('completed'), 'done', { margin: 7 }).message).not.toContain('margin');
  });

  it('does not let a rejected duplicate sound as if the first call had been declined', () => {
    const duplicate = anAction('rejected', 'rejected', { call: { sessionId: 'support/kim', earlier: 'done' } });

    expect(toLaterOutcome(later, duplicate, 'rejected').message).toContain('The earlier one has run.');
  });
});

it('starts the answer to a withdrawal with what could not be cancelled', () => {
  const aCall = (tool: string) => [{ actionId: ID, tool, callId: '' }];

  expect(explainWithdrawal({ withdrawn: aCall('book'), tooLate: aCall('cancel'), continuing: [] }, [])).toMatch(
    /^Too late to cancel: the call cancel .* Cancelled: the call book .* what could not be cancelled/,
  );
});
