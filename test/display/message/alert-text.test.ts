import { expect, it } from 'vitest';
import type { LedgerFact } from '../../../src/contract/ledger.ts';
import { undeliveredFacts } from '../../../src/notifications/delivery-facts.ts';
import type { Channels } from '../../../src/notifications/channels.ts';
import { ApprovalLifecycle } from '../../../src/policy/approval/approval-lifecycle.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { operatorAlertMail } from '../../../src/display/message/alert-text.ts';
import { combineNotifications, createNotificationForFact } from '../../../src/policy/notification/fact-notification.ts';
import { warnOfBudget } from '../../../src/policy/warnings.ts';
import { anApproval } from '../../support/approval-builders.ts';
import { aNotification } from '../../support/notifications.ts';

const time = '2021-03-01T12:00:00.000Z';
const toAlert = ([fact]: LedgerFact[]) => ({ id: 'n1', ...createNotificationForFact(fact!)! });

it('names an undelivered request without its ID and priority', () => {
  const about = { id: 'n0', run: 'r1', agent: null, subject: 'q1', message: '', details: {} };
  const asked = { ...about, class: 'approval_required', priority: 'P1' } as const;
  const alert = toAlert(
    undeliveredFacts(asked, { over: [], pending: [] }, 2, { hostsByChannel: {} } as Channels, time),
  );

  const { summary } = operatorAlertMail(alert, { requestId: 'q1', name: 'Refund $&5', link: undefined });

  expect(summary).toMatch(/^“Refund \$&5” was delivered over 0 of 2/);
});

it('gives the raw maximum of a budget only in the details', () => {
  const budget = { name: 'b', amount: 14_000, max: 15_000, seconds: 60, text: '15000 of input.amount per 1m' };

  const { subject, summary, text } = operatorAlertMail(toAlert(warnOfBudget({ agent: 'support', time }, budget, 0)));

  expect(subject).toBe('[Mandate] Agent support has used at least 80 % of a budget.');
  expect(summary).not.toContain('15000');
  expect(text).toMatch(/\nbudget +15000 of input\.amount per 1m\n$/);
});

const SUBJECT = { requestId: 'q1', name: 'Refund', link: undefined };
const alertOf = (type: LedgerFact['type'], body: LedgerFact['body']) =>
  toAlert([{ entryId: 'e1', run: 'r1', agent: null, time, type, body }]);
const refusal = alertOf('approval.refused', { by: 'eve', requestId: 'q1', outcome: 'SelfApproval', message: 'No.' });
const budgetAlert = (name: string, text: string) =>
  toAlert(warnOfBudget({ agent: 'support', time }, { name, text, amount: 9, max: 10, seconds: 60 }, 0));

function overdueAlert(onTimeout: 'suspend' | 'reject' | 'approve') {
  const changes = createEmptyChanges();
  const subject = { title: 'Send a note', context: {}, priority: 'P1' as const, reminders: [] };
  const question = { subject, approval: anApproval({ onTimeout }), askedAs: [], remindedAtMs: 0, refused: 0 };
  const asker = { requestId: 'q1', workflowId: 'approval/q1', createdAtMs: 0 };
  new ApprovalLifecycle(asker, question, changes).advanceTo(question.approval.deadlineMs);
  return { id: 'n1', ...changes.notices.find((each) => each.class === 'request_overdue')! };
}

it.each([
  ['a refused decision', refusal],
  ['a refused order', alertOf('message.refused', { message: 'pause', by: 'eve', outcome: 'Invalid', reason: 'No.' })],
  [
    'an unreached approver',
    alertOf('approval.undelivered', { requestId: 'q1', message: 'Request q1: Lost.', delivered: 0, required: 0 }),
  ],
  ['a sum', budgetAlert('tool pay: input.amount', '10 of input.amount per 1m')],
  ['a suspended request', overdueAlert('suspend')],
])('words an alert about %s without its message', (_what, alert) => {
  for (const about of [SUBJECT, undefined]) {
    const reworded = operatorAlertMail({ ...alert, message: 'Other words.' }, about);

    expect(reworded).toEqual(operatorAlertMail(alert, about));
  }
});

it('shows the message of an alert that has no wording', () => {
  const stored = aNotification({ class: 'effect_unknown', subject: 'q1', message: 'tool_call q1 waits. Lost.' });

  expect(operatorAlertMail(stored, SUBJECT).summary).toContain('tool_call q1 waits. Lost.');
});

it("doesn't suggest a new request after the timeout approved this one", () => {
  const alert = overdueAlert('approve');

  expect(alert.message).toMatch(/approved automatically\.$/);
  expect(operatorAlertMail(alert, SUBJECT).summary).toMatch(/approved automatically\.$/);
});

it('keeps a budget of calls in the text', () => {
  expect(operatorAlertMail(budgetAlert('tool pay: calls', '10 calls per 1m')).summary).toContain('10 calls per 1m');
});

it("leaves a sender's text alone if it resembles Mandate's", () => {
  const alert = alertOf('message.refused', { message: 'it was refused as spam: x', outcome: 'Invalid', reason: 'No.' });

  expect(operatorAlertMail(alert).summary).toBe('The command "it was refused as spam: x" was refused: No.');
});

it('combines an alert with one that has no wording', () => {
  const { summary, text } = operatorAlertMail(
    combineNotifications(refusal, [{ ...refusal, message: 'As stored.', wording: undefined }], 2),
    SUBJECT,
  );

  expect(summary).toBe('2 similar alerts. The first: A decision by eve on “Refund” was refused: No.');
  expect(text).toContain('- As stored.');
});
