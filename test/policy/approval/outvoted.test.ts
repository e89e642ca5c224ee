import { expect, it } from 'vitest';
import { mayBeOutvoted } from '../../../src/policy/approval/quorum.ts';
import { anApproval } from '../../support/approval-builders.ts';

it.each([
  ['a sole approver', { approvers: [{ id: 'ana' }], rule: { veto: false } }, false],
  ['an approver with a veto', {}, false],
  ['one of two whose approvals are both needed', { rule: { veto: false, quorum: 2 } }, false],
  ['one of two without a veto', { rule: { veto: false } }, true],
])('knows whether %s can be outvoted', (_who, terms, expected) => {
  expect(mayBeOutvoted(anApproval(terms), 'ana')).toBe(expected);
});
