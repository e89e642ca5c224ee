import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { LedgerEntryType } from '../../../src/contract/ledger.ts';
import {
  combineNotifications,
  createNotificationForFact,
  similarityKey,
} from '../../../src/policy/notification/fact-notification.ts';
import { aNotification } from '../../support/notifications.ts';

const fact = (type: LedgerEntryType, body: JsonObject) =>
  createNotificationForFact({
    entryId: 'e',
    run: 'r1',
    agent: 'builder',
    type,
    time: '2026-01-31T12:00:00.000Z',
    body,
  });

it.each([
  ['violation', { type: 'SCOPE_VIOLATION', severity: 'medium', response: 'warn' }, 'violation_detected', 'medium'],
  ['violation', { type: 'LOCK_EXPIRED', severity: 'high', response: 'revoke' }, 'violation_detected', 'high'],
  ['violation', { type: 'NEW', severity: 'unheard of' }, 'violation_detected', 'high'],
  // The violation is told.
  ['proposal.refused', { outcome: 'FORBIDDEN_ACTION', reason: 'No rule.' }, 'proposal_refused', 'low'],
  ['proposal.refused', { outcome: 'TooLarge', reason: 'Too large.' }, 'proposal_refused', 'medium'],
  ['draft.ended', { outcome: 'InvalidRequest', reason: 'quorum: 2' }, 'proposal_refused', 'medium'],
  ['approval.refused', { outcome: 'SelfApproval', by: 'ana' }, 'decision_refused', 'medium'],
  ['approval.refused', { outcome: 'NotAnApprover', by: 'eve' }, 'decision_refused', 'medium'],
  ['everything.stopped', { by: 'ana', reason: 'fire' }, 'everything_stopped', 'critical'],
  ['everything.started', { by: 'ana', step: 'runs' }, 'everything_stopped', 'medium'],
  ['agent.revoked', { by: 'ana', reason: 'enough' }, 'agent_revoked', 'medium'],
  // The violation is told.
  ['agent.revoked', { by: 'policy', reason: 'LOCK_EXPIRED' }, 'agent_revoked', 'low'],
  ['run.paused', { by: 'ana', reason: 'lunch' }, 'run_paused', 'medium'],
  ['agent.paused', { reason: 'the same error' }, 'run_paused', 'medium'],
  ['run.refused', { reason: 'Everything was stopped.' }, 'run_failed', 'medium'],
  ['run.ended', { status: 'failed' }, 'run_failed', 'medium'],
  ['run.ended', { status: 'completed' }, 'run_ended', 'low'],
] as const)('notifies operators of %s %j as %s, %s', (type, body, its, severity) => {
  expect(fact(type, body)).toMatchObject({ class: its, severity, run: 'r1' });
});

it('ignores entries that need no action', () => {
  expect(fact('stage.started', { path: 'stages[0]' })).toBeUndefined();
  expect(fact('notification.failed', {})).toBeUndefined();
  expect(fact('approval.refused', { outcome: 'AlreadyVoted', by: 'ana' })).toBeUndefined();
  expect(fact('draft.ended', { status: 'expired' })).toBeUndefined();
  // Written by an agent.
  expect(fact('message.refused', { line: 3 })).toBeUndefined();
});

it('never combines a revocation with other notifications', () => {
  const keyOf = (type: LedgerEntryType, body: JsonObject) => similarityKey(fact(type, body)!);

  expect(keyOf('violation', { type: 'LOCK_EXPIRED', severity: 'high', response: 'warn' })).toBeDefined();
  expect(keyOf('violation', { type: 'LOCK_EXPIRED', severity: 'high', response: 'revoke' })).toBeUndefined();
  expect(keyOf('agent.revoked', { by: 'policy', reason: 'LOCK_EXPIRED' })).toBeUndefined();
});

it('combines several notifications and counts them', () => {
  const first = aNotification({ class: 'violation_detected', run: 'r1', message: 'One.' });
  const others = [aNotification({ message: 'Two.' }), aNotification({ message: 'Three.' })];

  expect(combineNotifications(first, [], 1)).toBe(first);
  expect(combineNotifications(first, others, 40)).toMatchObject({
    id: first.id,
    message: '40 notifications of class violation_detected in run r1. First: One.',
    details: { kind: 'webhook', count: 40, others: ['Two.', 'Three.'] },
  });
});

it("batches the alerts of all runs that a worker's outage holds up", () => {
  const alert = fact('agent.event', { event: 'still_stalled', message: 'No worker.' })!;

  expect(similarityKey(alert)).toBeDefined();
  expect(similarityKey({ ...alert, run: 'r2' })).toBe(similarityKey(alert));
});
