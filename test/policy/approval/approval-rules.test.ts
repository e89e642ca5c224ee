import { describe, expect, it } from 'vitest';
import type { z } from 'zod';
import {
  toApprovalSettings,
  minimumRuleFor,
  MinimumApprovalRules,
  isConfidenceTooLow,
  findRuleViolation,
  type MinimumApprovalRule,
} from '../../../src/policy/approval/approval-rules.ts';
import { aRequest } from '../../support/approval-builders.ts';

type Asked = Parameters<typeof findRuleViolation>[1];
type Request = Exclude<Asked, 'none'>;

const GROUPS: Readonly<Record<string, readonly string[]>> = {
  ana: ['owners'],
  ben: ['owners'],
  cleo: ['owners'],
  dora: ['directors'],
};
const groupsOf = (id: string): readonly string[] => (Object.hasOwn(GROUPS, id) ? (GROUPS[id] ?? []) : []);
const known = { trustNamespace: false, groupsOf };

const people = (...ids: string[]): { id: string }[] => ids.map((id) => ({ id }));

/** The rule of a reversible kind, for which no other rule applies. */
function aRule(rule: NonNullable<z.input<typeof MinimumApprovalRules>['ledger_done']> = {}): MinimumApprovalRule {
  return minimumRuleFor(MinimumApprovalRules.parse({ ledger_done: rule }), { kind: 'ledger_done', reversible: true });
}

describe('without a rule', () => {
  const undone = minimumRuleFor({}, { kind: 'webhook', reversible: false });

  it('reversible actions have no minimum', () => {
    const rule = minimumRuleFor({}, { kind: 'ledger_done', reversible: true });

    expect(findRuleViolation(rule, 'none', known)).toBeUndefined();
    expect(findRuleViolation(rule, aRequest({ onTimeout: 'approve' }), known)).toBeUndefined();
  });

  it('irreversible actions need one approver besides the acting agent and the requester', () => {
    const byGus = aRequest({ approvers: people('gus'), rule: { requesterMayDecide: true } });

    expect(findRuleViolation(undone, 'none', known)).toBe(
      'approval: must ask 1 person other than the requester, but is set to none; this requirement is set in approvals.rules.irreversible (default); show all approval rules with: mandate rules',
    );
    expect(findRuleViolation(undone, byGus, known)).toBe(
      'rule.quorum: must require 1 person other than the requester, given 1; replace "gus", who may decide too, or raise the quorum; ' +
        'this requirement is set in approvals.rules.irreversible (default); show all approval rules with: mandate rules',
    );
    expect(findRuleViolation(undone, aRequest({ rule: { majority: true } }), known)).toBeUndefined();
  });

  it('who asks may be that person where the namespace is trusted, and the acting agent may not', () => {
    const trusted = { ...known, trustNamespace: true };
    const rule = { requesterMayDecide: true };

    expect(findRuleViolation(undone, aRequest({ approvers: people('gus'), rule }), trusted)).toBeUndefined();
    expect(findRuleViolation(undone, aRequest({ approvers: people('agent-7'), rule }), trusted)).toContain(
      'none of the approvers may decide',
    );
    expect(findRuleViolation(undone, 'none', trusted)).toContain('must ask 1 person, but is set to none');
  });
});

describe('the rule for a kind and the one for irreversible actions', () => {
  const rules = MinimumApprovalRules.parse({
    irreversible: {
      approvers: [{ group: 'owners' }, { id: 'eve' }],
      quorum: 2,
      maxSeconds: 7_200,
      atHalfTime: [{ group: 'directors' }],
      veto: false,
      minConfidence: 0.5,
    },
    webhook: { approvers: [{ group: 'owners' }], maxSeconds: 3_600, needsReason: true, allowNone: true },
  });

  it('hold together, the stricter of each member', () => {
    expect(minimumRuleFor(rules, { kind: 'webhook', reversible: false })).toEqual({
      where: ['approvals.rules.webhook', 'approvals.rules.irreversible'],
      approvers: [{ group: 'owners' }],
      quorum: 2,
      veto: true,
      maxSeconds: 3_600,
      atHalfTime: [{ group: 'directors' }],
      needsReason: true,
      allowNone: false,
      allowSilence: false,
      minConfidence: 0.5,
    });
  });

  it.each(['refund', 'constructor', '__proto__'])('the second also applies to other names such as %s', (kind) => {
    expect(minimumRuleFor(rules, { kind, reversible: false })).toMatchObject({ quorum: 2, maxSeconds: 7_200 });
    expect(minimumRuleFor(rules, { kind, reversible: true })).toMatchObject({ quorum: 0, where: [] });
  });
});

describe('a request', () => {
  const twoOwners = { approvers: [{ group: 'owners' }], quorum: 2 };
  const inTime = { maxSeconds: 7_200, atHalfTime: [{ group: 'directors' }] };
  const level = { afterSeconds: 600, to: people('dora') };

  it.each<[string, Parameters<typeof aRule>[0], Partial<Request>]>([
    ['asks just as many', twoOwners, { rule: { quorum: 2 } }],
    [
      'asks others besides, who have to approve too',
      twoOwners,
      { approvers: people('ana', 'ben', 'eve'), rule: { quorum: 3 } },
    ],
    [
      'has other people in separate places',
      { ...twoOwners, quorum: 1 },
      {
        approvers: [
          { id: 'ana', groups: ['owners'] },
          { id: 'eve', groups: ['legal'] },
        ],
        rule: { quorum: { owners: 1, legal: 1 } },
      },
    ],
    ['excludes the requester and asks others', twoOwners, { rule: { quorum: 2, requesterMayDecide: true } }],
    ['asks the next ones in time', inTime, { timeoutSeconds: 7_200, escalation: [level] }],
    ['asks them from the start', inTime, { timeoutSeconds: 7_200, approvers: people('ana', 'dora') }],
    ['has ended when they were to be asked', inTime, { timeoutSeconds: 3_600 }],
    [
      'has a level that is never reached',
      twoOwners,
      { rule: { quorum: 2 }, escalation: [{ afterSeconds: 3_600, to: people('eve') }] },
    ],
    ['ends as silence may end it', { allowSilence: true }, { onTimeout: 'approve' }],
    ['votes by majority where that may be', { veto: false }, { rule: { majority: true } }],
  ])('is enough that %s', (_what, rule, request) => {
    expect(findRuleViolation(aRule(rule), aRequest(request), known)).toBeUndefined();
  });

  it.each<[string, Parameters<typeof aRule>[0], Partial<Request>, string]>([
    ['too few', twoOwners, {}, 'rule.quorum: must require 2 of group:owners other than the requester, given 1;'],
    [
      'a stranger',
      twoOwners,
      { approvers: people('ana', 'ben', 'eve'), rule: { quorum: 2 } },
      'given 2; replace "eve",',
    ],
    [
      'a stranger who is said to be an owner',
      twoOwners,
      { approvers: [{ id: 'ana' }, { id: 'eve', groups: ['owners'] }], rule: { quorum: 2 } },
      'replace "eve",',
    ],
    [
      'a stranger for the place of an owner',
      { ...twoOwners, quorum: 1 },
      {
        approvers: [
          { id: 'ana', groups: ['owners', 'legal'] },
          { id: 'eve', groups: ['owners'] },
          { id: 'fay', groups: ['legal'] },
        ],
        rule: { quorum: { owners: 1, legal: 1 } },
      },
      'given {"owners":1,"legal":1}; replace "eve", "fay",',
    ],
    [
      'strangers on a later level',
      twoOwners,
      { rule: { quorum: 2 }, escalation: [{ afterSeconds: 60, to: people('eve') }] },
      'replace "eve",',
    ],
    [
      'strangers when the deadline escalates',
      twoOwners,
      { rule: { quorum: 2 }, onTimeout: 'escalate', escalation: [{ afterSeconds: 9_999, to: people('eve') }] },
      'replace "eve",',
    ],
    [
      'who asks',
      { quorum: 2 },
      { approvers: people('ana', 'gus'), rule: { quorum: 2, requesterMayDecide: true } },
      'replace "gus",',
    ],
    ['no veto', {}, { rule: { veto: false } }, 'rule: one rejection must end the request; set veto to true;'],
    [
      'a majority against a veto',
      {},
      { rule: { majority: true } },
      'one rejection must end the request; remove majority;',
    ],
    [
      'silence',
      {},
      { onTimeout: 'approve' },
      'onTimeout: must not approve the request, given approve; choose reject, suspend, escalate or cancelRun;',
    ],
    [
      'too long',
      { maxSeconds: 3_599 },
      {},
      'timeoutSeconds: must end the request within 3599 seconds, given 3600 seconds with all escalation levels;',
    ],
    [
      'no end',
      { maxSeconds: 7_200 },
      { onTimeout: 'suspend' },
      'must end the request within 7200 seconds, given onTimeout suspend;',
    ],
    [
      'a clock that restarts',
      { maxSeconds: 3_600 },
      { escalation: [{ ...level, restartsClock: true }] },
      'given 4200 seconds with all escalation levels;',
    ],
    [
      'another round at the deadline',
      { maxSeconds: 3_600 },
      { onTimeout: 'escalate', escalation: [{ ...level, afterSeconds: 9_999 }] },
      'given 7200 seconds with all escalation levels;',
    ],
    [
      'the next ones too late',
      inTime,
      { timeoutSeconds: 7_200, escalation: [{ ...level, afterSeconds: 3_601 }] },
      'escalation: must ask group:directors within 3600 seconds, given "ana", "ben";',
    ],
    [
      'a request that no one could decide',
      {},
      { rule: { quorum: 3 } },
      'rule.quorum: given 3, but the only approvers who may decide',
    ],
  ])('is refused that asks for %s', (_what, rule, request, why) => {
    expect(findRuleViolation(aRule(rule), aRequest(request), known)).toContain(why);
  });
});

describe('an agent that is not sure', () => {
  it('has people asked, and so has one that does not say', () => {
    const rule = aRule({ minConfidence: 0.8 });

    expect([0.79, undefined, 0.8].map((confidence) => isConfidenceTooLow(rule, confidence))).toEqual([
      true,
      true,
      false,
    ]);
    expect(isConfidenceTooLow(aRule(), undefined)).toBe(false);
  });

  it('asks the people of the rule if the request names no one', () => {
    const rule = aRule({ approvers: people('ana', 'ben'), quorum: 2, maxSeconds: 600, atHalfTime: people('dora') });

    expect(toApprovalSettings(rule)).toMatchObject({
      approvers: people('ana', 'ben'),
      rule: { quorum: 2, requesterMayDecide: false },
      timeoutSeconds: 600,
      escalation: [{ afterSeconds: 300, to: people('dora') }],
    });
    expect(toApprovalSettings(aRule())).toBeUndefined();
  });
});
