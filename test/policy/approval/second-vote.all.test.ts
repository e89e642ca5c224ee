import { expect, it } from 'vitest';
import { REQUEST_CHANGES } from '../../../src/contract/agent/rounds.ts';
import type { DecisionAnswer } from '../../../src/contract/approval/request.ts';
import { applyDecision } from '../../../src/policy/approval/decide.ts';
import { explainSecondVote } from '../../../src/policy/approval/second-vote.ts';
import { anApproval } from '../../support/approval-builders.ts';

const APPROVAL = { by: 'ben', verdict: 'approve', at: '2020-01-01T00:00:00.000Z' } as const;
const REJECTION = { ...APPROVAL, verdict: 'reject' } as const;
const SENT_BACK = { ...REJECTION, reason: `${REQUEST_CHANGES} shorter` };

const APPROVED: DecisionAnswer = { outcome: 'AlreadyDecided', status: 'approved' };
const REJECTED: DecisionAnswer = { outcome: 'AlreadyDecided', status: 'rejected' };
const OPEN: DecisionAnswer = { outcome: 'AlreadyVoted', status: 'pending' };
const TIMED_OUT: DecisionAnswer = { outcome: 'TooLate', status: 'expired', default: 'approve' };

it.each([
  ['approves twice', APPROVAL, APPROVAL, APPROVED, /^You already approved this\.$/],
  ['rejects twice', REJECTION, REJECTION, REJECTED, /^You already rejected this\.$/],
  ['requests changes twice', SENT_BACK, SENT_BACK, REJECTED, /^You already requested changes\.$/],
  ['rejects after approving', APPROVAL, REJECTION, APPROVED, /approved this, so your rejection wasn't accepted\.$/],
  ['approves again before the quorum', APPROVAL, APPROVAL, OPEN, /approved this\. .*still open/],
  ["approves again after a colleague's veto", APPROVAL, APPROVAL, REJECTED, /approved this\. .*was rejected\.$/],
  ['approves again after the deadline', APPROVAL, APPROVAL, TIMED_OUT, /approved this\. .*automatically\.$/],
])('reminds an approver who %s', (_what, first, second, answer, text) => {
  expect(explainSecondVote(second, answer, [first])).toMatch(text);
});

it("doesn't attribute a colleague's vote to the approver", () => {
  expect(explainSecondVote({ by: 'ana', verdict: 'approve' }, APPROVED, [APPROVAL])).toBeUndefined();
});

it("doesn't hide another reason for the refusal", () => {
  expect(explainSecondVote(APPROVAL, { outcome: 'Frozen', status: 'pending' }, [APPROVAL])).toBeUndefined();
});

it.each([
  ['a colleague approved', 'reject', 2, /already approved by ana\.$/],
  ['the timeout approved', 'approve', 3_600_000, /approved automatically .*Z\.$/],
  ['the request expired', 'reject', 3_600_000, /expired at .* ask gus for a new request\.$/],
] as const)('tells a late approver that %s', (_what, onTimeout, atMs, text) => {
  const open = anApproval({ onTimeout });
  const approveAs = (by: string): object => ({ decisionId: by, by, verdict: 'approve', digest: open.digest });
  const { state } = applyDecision(open, approveAs('ana'), atMs);

  expect(applyDecision(state, approveAs('ben'), atMs).answer).toMatchObject({ message: expect.stringMatching(text) });
});
