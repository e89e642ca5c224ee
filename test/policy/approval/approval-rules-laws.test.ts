import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { advanceRequest } from '../../../src/policy/approval/deadline.ts';
import { applyDecision } from '../../../src/policy/approval/decide.ts';
import { openApproval } from '../../../src/policy/approval/opening.ts';
import { isEnded, listValidVotes } from '../../../src/policy/approval/state.ts';
import {
  minimumRuleFor,
  MinimumApprovalRules,
  findRuleViolation,
  type MinimumApprovalRule,
} from '../../../src/policy/approval/approval-rules.ts';
import { aRequest } from '../../support/approval-builders.ts';

type Asking = ReturnType<typeof aRequest> & {
  readonly rule: { readonly quorum: number };
  readonly timeoutSeconds: number;
};

const OWNERS = ['ana', 'ben', 'cleo', 'gus'];
const DIRECTORS = ['dora'];
const known = {
  trustNamespace: false,
  groupsOf: (id: string) => [
    ...(OWNERS.includes(id) ? ['owners'] : []),
    ...(DIRECTORS.includes(id) ? ['directors'] : []),
  ],
};

const MAX_SECONDS = 100;
const rule = fc.integer({ min: 1, max: 3 }).map((quorum): MinimumApprovalRule => {
  const atHalfTime = [{ group: 'directors' }];
  const webhook = { approvers: [{ group: 'owners' }], quorum, maxSeconds: MAX_SECONDS, atHalfTime };
  return minimumRuleFor(MinimumApprovalRules.parse({ webhook }), { kind: 'webhook', reversible: true });
});

/** Requests exactly the minimum of a rule. */
function least({ quorum }: MinimumApprovalRule): Asking {
  return {
    ...aRequest(),
    approvers: [{ id: 'ana' }, { id: 'ben' }, { id: 'cleo' }],
    rule: { quorum },
    timeoutSeconds: MAX_SECONDS,
    escalation: [{ afterSeconds: MAX_SECONDS / 2, to: [{ id: 'dora' }] }],
  };
}

type Step = (request: Asking) => Asking;

const more = fc.constantFrom<Step>(
  (request) => ({
    ...request,
    approvers: [...request.approvers, { id: `guest ${request.approvers.length}` }],
    rule: { ...request.rule, quorum: request.rule.quorum + 1 },
  }),
  (request) => ({ ...request, approvers: [...request.approvers, { id: 'dora' }] }),
  (request) => ({ ...request, timeoutSeconds: Math.ceil(request.timeoutSeconds / 2) }),
  (request) => ({ ...request, escalation: [{ afterSeconds: 1, to: [{ id: 'dora' }] }] }),
  (request) => ({ ...request, onTimeout: 'cancelRun' }),
);

const less = fc.constantFrom<Step>(
  (request) => ({ ...request, approvers: [...request.approvers, { id: 'eve', groups: ['owners'] }] }),
  (request) => ({
    ...request,
    approvers: [...request.approvers, { id: 'gus' }],
    rule: { ...request.rule, requesterMayDecide: true },
  }),
  (request) => ({ ...request, escalation: [{ afterSeconds: 1, to: [{ id: 'dora' }, { id: 'eve' }] }] }),
  (request) => ({ ...request, rule: { ...request.rule, veto: false } }),
  (request) => ({ ...request, rule: { ...request.rule, majority: true } }),
  (request) => ({ ...request, onTimeout: 'approve' }),
  (request) => ({ ...request, onTimeout: 'suspend' }),
  (request) => ({ ...request, timeoutSeconds: MAX_SECONDS + 1 }),
);

test('asking for more is never refused, asking for less always is', () => {
  fc.assert(
    fc.property(rule, fc.array(more, { maxLength: 4 }), less, (its, steps, undercut) => {
      const request = steps.reduce((asked, step) => step(asked), least(its));

      expect(findRuleViolation(its, request, known)).toBeUndefined();
      expect(findRuleViolation(its, undercut(request), known)).toContain(
        'this requirement is set in approvals.rules.webhook',
      );
    }),
  );
});

// Mostly people who count, since the law says nothing about refused requests.
const PEOPLE = [...OWNERS, 'ana', 'ben', 'cleo', 'dora', 'dora', 'eve'];
const person = fc.record({
  id: fc.constantFrom(...PEOPLE),
  groups: fc.subarray(['owners', 'legal'], { minLength: 1 }),
});
const anyRequest = fc
  .record({
    approvers: fc.uniqueArray(person, { minLength: 2, maxLength: 5, selector: ({ id }) => id }),
    rule: fc.record({
      quorum: fc.oneof(
        fc.integer({ min: 1, max: 4 }),
        fc.constantFrom({ owners: 1 }, { owners: 2 }, { owners: 1, legal: 1 }, { owners: 2, legal: 1 }),
      ),
      requesterMayDecide: fc.boolean(),
    }),
    timeoutSeconds: fc.constantFrom(20, 50, 100),
    onTimeout: fc.constantFrom('reject' as const, 'escalate' as const),
    escalation: fc.array(
      fc.record({
        afterSeconds: fc.integer({ min: 1, max: 60 }),
        to: fc.array(person, { minLength: 1, maxLength: 2 }),
        restartsClock: fc.boolean(),
      }),
      { minLength: 1, maxLength: 2 },
    ),
  })
  .map((terms) => aRequest(terms));
const voters = fc.array(
  fc.record({
    by: fc.constantFrom(...PEOPLE),
    group: fc.constantFrom('owners', 'legal'),
    atMs: fc.integer({ min: 0, max: MAX_SECONDS * 1_000 }),
  }),
  { minLength: 10, maxLength: 20 },
);

test('accepted requests always get the required approvals in time, however people vote', () => {
  let approvals = 0;
  fc.assert(
    fc.property(rule, anyRequest, voters, (its, request, said) => {
      const opened = openApproval(request, 0);
      fc.pre(opened.ok && findRuleViolation(its, request, known) === undefined);
      if (!opened.ok) return;
      let { state } = opened;
      for (const { by, group, atMs } of said.sort((a, b) => a.atMs - b.atMs)) {
        const vote = { decisionId: `${by} ${atMs}`, by, verdict: 'approve', digest: request.digest, group };
        state = applyDecision(state, vote, atMs).state;
      }
      state = advanceRequest(state, MAX_SECONDS * 1_000);

      expect(isEnded(state)).toBe(true);
      if (state.status !== 'approved') return;
      approvals += 1;
      const counting = listValidVotes(state).filter(({ by }) => by !== 'gus' && known.groupsOf(by).length > 0);
      expect(counting.length).toBeGreaterThanOrEqual(its.quorum);
    }),
    { numRuns: 150, maxSkipsPerRun: 1_000 },
  );
  expect(approvals).toBeGreaterThan(10);
});
