import { expect, it } from 'vitest';
import type { NewNotification } from '../../../src/contract/notification.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { ApprovalLifecycle } from '../../../src/policy/approval/approval-lifecycle.ts';
import { anApproval } from '../../support/approval-builders.ts';

const HOUR = 3_600_000;
const PROOF = { kind: 'namespace' } as const;

/** A request to ana and ben, and the notifications since the last look. */
function asked(terms: Parameters<typeof anApproval>[0] = {}, reminders: number[] = []) {
  const happened = createEmptyChanges();
  const subject = { title: 'Send a note', context: {}, priority: 'P1' as const, reminders };
  const asker = { requestId: 'q1', workflowId: 'approval/q1', createdAtMs: 0 };
  const question = new ApprovalLifecycle(
    asker,
    { subject, approval: anApproval(terms), askedAs: [], remindedAtMs: 0, refused: 0 },
    happened,
  );
  return {
    question,
    decide: (by: string, verdict: 'approve' | 'reject', edits?: Record<string, string>) =>
      question.applyDecision(
        { verdict, reason: 'so', ...(edits === undefined ? {} : { edits }) },
        { ok: true, by, provenBy: PROOF },
        1,
        { check: () => ({ ok: true, nonDelegable: [] }), describe: () => question.question.subject },
      ),
    told: (): Pick<NewNotification, 'class' | 'to'>[] =>
      happened.notices.splice(0).map(({ class: its, to }) => ({ class: its, to })),
  };
}

it('those who are asked are told, and reminded while they have not decided', () => {
  const { question, decide, told } = asked({ rule: { quorum: 2 } }, [0.5]);
  question.askApprovers();
  expect(told()).toEqual([{ class: 'approval_required', to: ['ana', 'ben'] }]);

  decide('ana', 'approve');
  question.advanceTo(HOUR / 2);

  expect(told()).toEqual([{ class: 'approval_reminder', to: ['ben'] }]);
});

it('each level tells those who are new', () => {
  const { question, told } = asked({ escalation: [{ afterSeconds: 60, to: [{ id: 'ben' }, { id: 'zoe' }] }] });

  question.advanceTo(60_000);

  expect(told()).toEqual([
    { class: 'approval_escalated', to: ['zoe'] },
    { class: 'request_overdue', to: ['gus'] },
  ]);
});

it('notifies the requester when the deadline passes without a decision', () => {
  const { question, told } = asked({});

  question.advanceTo(HOUR);

  expect(told()).toEqual([
    { class: 'request_overdue', to: ['gus'] },
    { class: 'approval_ended', to: [] },
  ]);
});

it('an edit is told to those who have to decide anew, and not to who made it', () => {
  const { decide, told } = asked({ rule: { quorum: 2 }, editable: ['body'] });

  expect(decide('ana', 'approve', { body: 'Ship it on Tuesday.' })).toMatchObject({ outcome: 'accepted' });

  expect(told()).toEqual([{ class: 'approval_edited', to: ['ben'] }]);
});

it('notifies once of an overdue request and once of its end', () => {
  const { question, decide, told } = asked({ onTimeout: 'suspend' });

  question.advanceTo(HOUR);
  expect(told()).toEqual([
    { class: 'approval_reminder', to: ['ana', 'ben'] },
    { class: 'request_overdue', to: ['gus'] },
  ]);
  decide('ana', 'reject');
  question.cancel(HOUR + 1);

  expect(told()).toEqual([{ class: 'approval_ended', to: [] }]);
});
