import { expect, it } from 'vitest';
import { ApprovalRequest, type ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { StandingApprovalApprovers } from '../../../src/contract/standing-approval.ts';
import { ApprovalSettings } from '../../../src/contract/run/pipeline.ts';
import {
  prepareStandingRequest,
  grantedStandingApproval,
  standingApprovalRequest,
} from '../../../src/policy/standing-approval/admission.ts';
import { aMandate } from '../../support/mandates.ts';

const NOW = Date.parse('2026-03-01T12:00:00.000Z');
const mandate = aMandate({ expiresAt: '2026-03-02T12:00:00.000Z' });
const approval = ApprovalSettings.parse({
  title: 'Lunch',
  risk: 'none',
  approvers: [{ id: 'ana' }],
  rule: { requesterMayDecide: true, veto: false },
  timeoutSeconds: 7_200,
  onTimeout: 'escalate',
  escalation: [{ afterSeconds: 1, to: [{ id: 'ben' }] }],
  reminders: [],
  channels: ['log'],
  priority: 'P3',
});
const wanted = standingApprovalRequest({ mandate, requester: 'gus', approval });

const admitted = (
  request: ApprovalRequestInput,
  configured?: StandingApprovalApprovers,
): ReturnType<typeof prepareStandingRequest> =>
  prepareStandingRequest(ApprovalRequest.parse(request), mandate.id, configured, NOW);

it('where the operator says who is asked about mandates, a requester has a say in nothing but how long', () => {
  const configured = StandingApprovalApprovers.parse({
    approvers: [{ id: 'olga' }, { id: 'cleo' }],
    rule: { quorum: 2 },
  });

  expect(admitted({ ...wanted, context: { say: 'yes' }, editable: ['maxUses'] }, configured)).toEqual({
    ...ApprovalSettings.parse({ ...configured, timeoutSeconds: 7_200 }),
    title: 'Standing approval: webhook to url=https://example.com/hooks/* by agent-1',
    requester: 'gus',
    action: wanted.action,
    context: {},
    run: `mandate/${mandate.id}`,
    irreversible: true,
    editable: [],
  });
});

it('where the operator does not, people are asked as the requester wants it, but for what no mandate may do without', () => {
  const loose = { ...wanted, irreversible: false, editable: ['maxUses'], run: 'mine' };

  expect(admitted(loose)).toMatchObject({
    ...approval,
    run: `mandate/${mandate.id}`,
    irreversible: true,
    editable: [],
  });
});

it.each([
  ['another id than its request', { target: { mandate: 'x'.repeat(22) } }, /^The request id must be x+, the id/],
  ['no end', { payload: { ...wanted.action.payload, expiresAt: 'never' } }, /^mandate\.expiresAt: /],
  ['a field too many', { payload: { ...wanted.action.payload, uses: -5 } }, /^mandate\.uses: unknown field/],
  [
    'an end in the past',
    { payload: { ...wanted.action.payload, expiresAt: '2026-03-01T12:00:00.000Z' } },
    /must be in the future/,
  ],
])('refuses a standing approval with %s before people are asked', (_what, change, message) => {
  expect(admitted({ ...wanted, action: { ...wanted.action, ...change } })).toEqual({
    refused: expect.stringMatching(message),
  });
});

it('is granted by an approval while its own time runs, and by nothing else', () => {
  const { action } = wanted;

  expect(grantedStandingApproval({ status: 'approved', action, endedAtMs: NOW })).toEqual(mandate);
  expect(grantedStandingApproval({ status: 'expired', action, endedAtMs: NOW })).toBeUndefined();
  expect(
    grantedStandingApproval({ status: 'approved', action, endedAtMs: Date.parse(mandate.expiresAt) }),
  ).toBeUndefined();
  expect(
    grantedStandingApproval({ status: 'approved', action: { ...action, kind: 'note' }, endedAtMs: NOW }),
  ).toBeUndefined();
});
