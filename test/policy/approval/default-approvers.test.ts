import { expect, it } from 'vitest';
import { INVITATION_LABEL } from '../../../src/contract/approval/principal.ts';
import { isInvitationAlive } from '../../../src/policy/approval/default-approvers.ts';

const [PAST, NOW, FUTURE] = ['2020-01-01', '2020-01-02', '2020-01-03'];
const token = (label: string, expiresAt: string, revokedAt: string | null = null) => ({
  id: label,
  principal: 'ada',
  label,
  createdAt: PAST,
  expiresAt,
  revokedAt,
});

it.each([
  ['is open', [token(INVITATION_LABEL, FUTURE)], true],
  ['was used', [token(INVITATION_LABEL, PAST, PAST), token('from an invitation', FUTURE)], true],
  ['expired unused', [token(INVITATION_LABEL, PAST)], false],
  ['was revoked unused', [token(INVITATION_LABEL, FUTURE, PAST)], false],
])('decides whether an invitation that %s makes a default approver', (_, tokens, isAlive) => {
  expect(isInvitationAlive(tokens, NOW)).toBe(isAlive);
});
