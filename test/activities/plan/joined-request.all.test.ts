import { describe, expect, it } from 'vitest';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const withoutVeto = (...ids: string[]) => ({ ...by(...ids), rule: { veto: false } });
const inGroups = (people: Record<string, string>) => ({
  approvers: Object.entries(people).map(([id, group]) => ({ id, groups: [group] })),
});

/** Proposes an action after Ben has approved an empty plan. `minimum` is the approval rule for its kind. */
async function proposeUnplanned(plan: object, approval: unknown, minimum?: object) {
  const runs = await openPaymentRuns({ kind: { undo: 'yes' } });
  runs.listKinds([]);
  if (minimum) runs.desk.configure({ approvalRules: MinimumApprovalRules.parse({ pay_invoice: minimum }) });
  const run = await runs.plan([], { plan, terms: { approval } });
  await run.vote('ben');
  await run.apply();
  return { ...runs, action: await run.propose(invoice(1)) };
}

describe("a request to the plan's approvers and an action's own", () => {
  it.each([
    ['the plan has a veto', 'rejected', by('ben', 'fay'), withoutVeto('lea', 'kim')],
    ['the plan gives the same people a veto', 'rejected', by('ben', 'fay'), withoutVeto('ben', 'fay')],
    ['the action has a veto', 'rejected', withoutVeto('ben', 'kim'), by('lea', 'fay')],
    ['neither has a veto', 'pending', withoutVeto('ben', 'fay'), withoutVeto('lea', 'kim')],
  ])('after one rejection, if %s, is %s', async (_case, status, plan, own) => {
    const { action, desk, readRequest } = await proposeUnplanned(plan, own);
    await desk.tell(action.draftId, 'reject', { by: 'fay', reason: 'It is not due.' });

    expect(await readRequest(action)).toMatchObject({ status, votes: [{ by: 'fay' }] });
  });

  it.each([
    ['ben', 'fay'],
    ['fay', 'ben'],
  ])('also needs the approver of an approval rule that allows no approval: %s, then %s', async (first, second) => {
    const { action, approve } = await proposeUnplanned(by('ben'), 'none', { ...by('fay'), allowNone: true });

    expect(await approve(action, first)).toMatchObject({ status: 'pending' });
    expect(await approve(action, second)).toMatchObject({ status: 'completed' });
  });

  it.each(['finance', 'legal'])("can fill a quorum by group, if the plan's approver is in %s", async (group) => {
    const own = { ...inGroups({ fay: 'finance' }), rule: { quorum: { finance: 1 } } };
    const { action, approve } = await proposeUnplanned(inGroups({ ben: group }), own);

    expect(await approve(action, 'ben')).toMatchObject({ status: 'pending' });
    expect(await approve(action, 'fay')).toMatchObject({ status: 'completed' });
  });

  it("isn't sent if adding the plan's approvers violates an approval rule", async () => {
    const own = {
      ...inGroups({ fay: 'finance', lea: 'legal', kim: 'sales', max: 'sales' }),
      rule: { quorum: { finance: 1, legal: 1, sales: 1 } },
    };
    const minimum = { ...by('fay', 'lea'), quorum: 2 };
    const { action, readRequest } = await proposeUnplanned(inGroups({ ben: 'finance' }), own, minimum);

    expect(action.error).toMatch(/can't be asked.*approvals\.rules\.pay_invoice/);
    expect(await readRequest(action)).toBeUndefined();
  });
});
