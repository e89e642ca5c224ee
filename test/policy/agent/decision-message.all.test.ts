import { expect, it } from 'vitest';
import { ProposalOutcome } from '../../../src/contract/agent/protocol.ts';
import { addMessage, type DecisionBackground } from '../../../src/policy/agent/decision-message.ts';

const action = { kind: 'order', target: {}, payload: { count: 2 } };
const RAN = [{ actionId: 'a', action, status: 'completed' }] as const;

const tell = (decision: Parameters<typeof addMessage>[0], background?: DecisionBackground) =>
  addMessage(decision, background).message;

it.each(ProposalOutcome.options)('starts with what has happened: %s', (outcome) => {
  const opening = { completed: 'Done', needs_reconciliation: 'Outcome unknown' }[outcome as string] ?? 'Not done';

  expect(tell({ outcome, reason: 'No stock' })?.split(':')[0]).toBe(opening);
});

it("says that a failure had no effect, and doesn't claim that its edit ran", () => {
  const message = tell({ outcome: 'completed_with_error', reason: 'No stock', edited: action }, { proposed: {} });

  expect(message).toMatch(/had no effect.*No stock.*"count":2/);
  expect(message).not.toContain('what ran');
});

it("invites a correction of invalid arguments, but not after a person's rejection", () => {
  const rejected = { outcome: 'rejected', reason: 'No' } as const;

  expect(tell(rejected, { cause: { code: 'other' } })).toContain('correct them');
  expect(tell(rejected, { cause: { code: 'rejected' } })).not.toContain('correct them');
});

it.each(['completed_with_error', 'expired', 'cancelled'] as const)(
  "doesn't say that the job couldn't be done if a copy ran: %s",
  (outcome) => {
    expect(tell({ outcome, reason: 'No' })).toContain('could not be done');
    expect(tell({ outcome, reason: 'No' }, { identical: RAN })).not.toContain('could not be done');
  },
);
