import { expect, test } from 'vitest';
import { canonicalize, digestOf } from '../../../src/contract/canonical.ts';
import { nextDueMs, advanceRequest } from '../../../src/policy/approval/deadline.ts';
import { cancelRequest, applyDecision, type DecisionResult } from '../../../src/policy/approval/decide.ts';
import { openApproval } from '../../../src/policy/approval/opening.ts';
import { remainingVotes } from '../../../src/policy/approval/quorum.ts';
import { listValidVotes, type ApprovalState } from '../../../src/policy/approval/state.ts';
import { anApproval, aRequest, COMMENT } from '../../support/approval-builders.ts';

const DIGEST = digestOf(COMMENT);

function approve(by: string, more: object = {}): object {
  return { decisionId: `by ${by}`, by, verdict: 'approve', digest: DIGEST, ...more };
}

function answerTo(state: ApprovalState, message: unknown, nowMs = 1000): DecisionResult {
  return applyDecision(state, message, nowMs).answer;
}

test.each([
  [
    'an unknown default',
    { onTimeout: 'aprove' },
    'InvalidRequest',
    /onTimeout: must be one of .*cancelRun, given "aprove"; did you mean approve/,
  ],
  ['no time', { timeoutSeconds: 1.5 }, 'InvalidRequest', /timeoutSeconds: .*given 1.5/],
  ['time beyond any date', { timeoutSeconds: 1e12 }, 'InvalidRequest', /timeoutSeconds: .*36500d/],
  ['a quorum of half a person', { rule: { quorum: 0.5 } }, 'InvalidRequest', /rule.quorum: .*given 0.5/],
  ['a quorum as a list', { rule: { quorum: [1] } }, 'InvalidRequest', /rule.quorum/],
  ['nobody', { approvers: [] }, 'InvalidRequest', /approvers: a request must name at least one approver/],
  ['a blank approver', { approvers: [{ id: ' ' }] }, 'InvalidRequest', /approvers\[0\].id: a name must not be blank/],
  [
    'a digest of something else',
    { digest: digestOf(1) },
    'InvalidRequest',
    /digest: must be sha256:\w+, the digest of the action/,
  ],
  ['a field too many', { quorum: 1 }, 'InvalidRequest', /quorum: unknown field/],
  ['a person too few', { rule: { quorum: 3 } }, 'UnsatisfiableQuorum', /rule.quorum: given 3.*"ana", "ben"/],
  [
    'a misspelt group',
    { approvers: [{ id: 'ana', groups: ['security'] }], rule: { quorum: { securty: 1 } } },
    'UnsatisfiableQuorum',
    /given \{"securty":1\}, but no approver is in the group "securty"; groups of the approvers: "security";/,
  ],
  [
    'a quorum by groups that asks none',
    { rule: { quorum: { security: 1 } } },
    'UnsatisfiableQuorum',
    /no approver is in the group "security"; groups of the approvers: none;/,
  ],
  [
    'an unsafe default',
    { onTimeout: 'approve', irreversible: true },
    'IrreversibleDefault',
    /onTimeout: must not be approve/,
  ],
] as const)(
  'a request with %s is refused with the field, the value and the allowed values',
  (_name, overrides, error, message) => {
    expect(openApproval({ ...aRequest(), ...overrides }, 0)).toMatchObject({
      ok: false,
      error,
      message: expect.stringMatching(message),
    });
  },
);

test('a value that is no request is refused too', () => {
  for (const given of [null, 7, 'x', [], {}]) {
    expect(openApproval(given, 0)).toMatchObject({ ok: false, error: 'InvalidRequest' });
  }
});

test('people and groups may be called like the properties every object inherits', () => {
  const quorum = JSON.parse('{"__proto__":1,"constructor":1}') as Record<string, number>;
  const state = anApproval({
    approvers: [
      { id: '__proto__', groups: ['__proto__'] },
      { id: 'constructor', groups: ['constructor'] },
    ],
    rule: { quorum },
  });

  const first = applyDecision(state, approve('__proto__'), 1).state;
  const second = applyDecision(first, approve('constructor'), 2).state;

  expect(remainingVotes(first)).toEqual({
    approvals: 1,
    groups: [
      { group: '__proto__', approvals: 0 },
      { group: 'constructor', approvals: 1 },
    ],
  });
  expect(second.status).toBe('approved');
  expect(answerTo(state, approve('toString'))).toMatchObject({ outcome: 'NotAnApprover' });
});

test('an edit may set a field named __proto__, which is part of the approved action', () => {
  const edits = JSON.parse('{"__proto__":{"admin":true}}') as object;
  const { state, answer } = applyDecision(anApproval({ editable: ['__proto__'] }), approve('ana', { edits }), 1000);

  expect(answer).toEqual({ outcome: 'accepted', status: 'approved' });
  expect(canonicalize(state.action.payload)).toBe('{"__proto__":{"admin":true},"body":"Ship it on Monday."}');
  expect(state.digest).toBe(digestOf(state.action));
});

test('an edited action is asked of admission, an unchanged one is not', () => {
  const state = anApproval({ editable: ['body'] });
  const admit = (): { ok: false; reason: string } => ({ ok: false, reason: 'the body is too long' });

  const edited = applyDecision(state, approve('ana', { edits: { body: 'x' } }), 1000, {
    checkEditedAction: admit,
  });
  const same = applyDecision(state, approve('ana', { edits: { body: 'Ship it on Monday.' } }), 1000, {
    checkEditedAction: admit,
  });

  expect(edited.answer).toMatchObject({ outcome: 'Invalid', message: expect.stringContaining('the body is too long') });
  expect(edited.state).toEqual(advanceRequest(state, 1000));
  expect(same.answer).toEqual({ outcome: 'accepted', status: 'approved' });
});

test('each refusal says in one line what to do', () => {
  const state = anApproval({ approvers: [{ id: 'ana' }, { id: 'ben' }, { id: 'gus' }], rule: { quorum: 2 } });
  const voted = applyDecision(state, approve('ana'), 1000).state;

  const messages = [
    [answerTo(state, approve('eve')), /"eve" is not an approver of this request; ask "ana", "ben"$/],
    [answerTo(state, approve('gus')), /"gus" made the request, so another approver must decide; ask "ana", "ben"$/],
    [answerTo(state, approve('ana', { digest: digestOf(1) })), /read the request again/],
    [answerTo(voted, approve('ana', { decisionId: 'another' })), /"ana" already approved this/],
    [answerTo(cancelRequest(state, 1), approve('ana')), /was cancelled/],
    [answerTo(state, approve('ana'), 3_600_000), /expired at 1970-01-01T01:00:00.000Z/],
    [answerTo(state, approve('ana', { group: 'owners' })), /group: must be one .*\(none\), given "owners"/],
    [answerTo(state, { ...approve('ana'), verdict: 'reject' }), /reason: is missing; .*a rejection needs a reason/],
    [answerTo(state, approve('ana\ud83d')), /by: the text must not contain lone surrogates/],
    [answerTo(state, undefined), /./],
  ] as const;

  for (const [answer, message] of messages) {
    expect(answer).toMatchObject({ message: expect.stringMatching(message) });
    expect(answer).toMatchObject({ message: expect.not.stringContaining('\n') });
  }
});

test('the next thing that time brings is a level or the deadline, and nothing once it is over', () => {
  const escalation = [{ afterSeconds: 60, to: [{ id: 'cleo' }] }];
  const state = anApproval({ onTimeout: 'suspend', escalation });

  const escalated = advanceRequest(state, 60_000);
  const suspended = advanceRequest(state, 3_600_000);

  expect(nextDueMs(state)).toBe(60_000);
  expect(nextDueMs(escalated)).toBe(3_600_000);
  expect(escalated.approvers.map(({ id }) => id)).toEqual(['ana', 'ben', 'cleo']);
  expect(nextDueMs(suspended)).toBeUndefined();
  expect(nextDueMs(cancelRequest(state, 1))).toBeUndefined();
});

test('counts missing approvals down, and a majority among the eligible approvers', () => {
  const state = anApproval({
    approvers: [{ id: 'ana' }, { id: 'ben' }, { id: 'cleo' }, { id: 'gus' }, { id: 'agent-7' }],
    rule: { majority: true },
  });

  expect(remainingVotes(state)).toEqual({ approvals: 2 });
  expect(remainingVotes(applyDecision(state, approve('ana'), 1).state)).toEqual({ approvals: 1 });
});

test('votes of both kinds are listed in the order they came', () => {
  const state = anApproval({
    rule: { quorum: 2, veto: false },
    approvers: [{ id: 'ana' }, { id: 'ben' }, { id: 'cleo' }],
  });
  const no = { decisionId: 'no', by: 'ana', verdict: 'reject', reason: 'too early', digest: DIGEST };

  const after = applyDecision(applyDecision(state, no, 5).state, approve('ben', { reason: 'seen' }), 5).state;

  expect(listValidVotes(after)).toEqual([
    { by: 'ana', decisionId: 'no', verdict: 'reject', reason: 'too early', atMs: 5 },
    { by: 'ben', decisionId: 'by ben', verdict: 'approve', reason: 'seen', atMs: 5 },
  ]);
});

test('a decision counts at the time that was attested for it', () => {
  const { state } = applyDecision(anApproval(), approve('ana'), 3_700_000, {
    attestedAtMs: 3_599_999,
  });

  expect(state).toMatchObject({ status: 'approved', endedAtMs: 3_599_999 });
});

test('a large circle of approvers is matched to places in good time', () => {
  const approvers = Array.from({ length: 3_000 }, (_, index) => ({
    id: `p${index}`,
    groups: index < 1_500 ? ['a', 'b'] : ['a'],
  }));
  const ask = (b: number): boolean => openApproval(aRequest({ approvers, rule: { quorum: { a: 1_500, b } } }), 0).ok;

  expect(ask(1_500)).toBe(true);
  expect(ask(1_501)).toBe(false);
});
