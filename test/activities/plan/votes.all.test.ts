import { describe, expect, it } from 'vitest';
import { openApprovalRequest } from '../../../src/activities/approval/open-request.ts';
import { approvalWorkflowId } from '../../../src/contract/ids.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const HOUR = 3_600_000;
const two = (...ids: string[]) => ({ ...by(...ids), rule: { quorum: 2 } });

describe("a plan's votes don't cover a step", () => {
  it('that someone with a veto had unticked', async () => {
    const { plan, bank } = await openPaymentRuns();
    const approval = two('lea', 'fay', 'ben');
    const run = await plan([invoice(1), invoice(2)], { plan: approval, terms: { approval } });
    await run.vote('fay', { edits: { skip: [2] } });
    await run.vote('lea', { edits: { skip: [] } });
    await run.vote('ben');

    expect(await run.apply()).toMatchObject({ status: 'pending' });
    expect(bank.paid).toEqual([1]);
  });

  it('whose own request would only reach the voter by another escalation', async () => {
    const { plan } = await openPaymentRuns();
    const toBen = (afterSeconds: number) => ({ ...by('lea'), escalation: [{ afterSeconds, to: [{ id: 'ben' }] }] });
    const run = await plan([invoice(1)], { plan: toBen(60), terms: { approval: toBen(36_000) } });

    await withClockAhead(HOUR, async () => {
      expect(await run.vote('ben')).toMatchObject({ status: 'approved' });
      expect(await run.apply()).toMatchObject({ status: 'pending', approvers: ['lea'] });
    });
  });

  it("after the operator's time limit for it", async () => {
    const { plan, desk } = await openPaymentRuns();
    desk.configure({ approvalRules: MinimumApprovalRules.parse({ irreversible: { maxSeconds: 600 } }) });
    const run = await plan([invoice(900)]);

    await withClockAhead(HOUR, async () => {
      await run.vote('lea');
      expect(await run.apply()).toMatchObject({ status: 'pending' });
    });
  });

  it('that a rule has made irreversible before its claim', async () => {
    const { plan, writeRules, proceed } = await openPaymentRuns({ kind: { undo: 'yes' } });
    const run = await plan([invoice(1)]);
    await run.vote('lea');
    const step = (await run.openStep())!;
    writeRules('{ version: 2, approvers: [lea], ask: [{ tool: pay_invoice, irreversible: true }] }');

    expect(await proceed(step)).toMatchObject({ status: 'pending' });
  });

  it('that an edit of an earlier step has turned into a repeat', async () => {
    const rules = `
      version: 2
      ask:
        - { tool: pay_invoice, approvers: [lea], editable: [amount] }
        - { tool: pay_invoice, when: input.amount > 1000, approvers: [fay], editable: [amount] }`;
    const { plan, bank, approve } = await openPaymentRuns({ rules, kind: { key: undefined } });
    const run = await plan([invoice(9000, { invoice: 'rent' }), invoice(900, { invoice: 'rent' })]);
    await run.vote('lea');
    const step = (await run.apply())!;
    await approve(step, 'fay', { amount: 900 });
    await approve(step, 'lea');

    expect(await run.apply()).toMatchObject({ status: 'pending' });
    expect(bank.paid).toEqual([900]);
  });
});

describe("a plan's approvers can't be bypassed", () => {
  it("by an edit on a step's own request", async () => {
    const { plan, bank, approve } = await openPaymentRuns();
    const run = await plan([invoice(900)], { plan: by('ben') });
    await run.vote('ben');
    const step = (await run.apply())!;
    await approve(step, 'lea', { amount: 9000 });
    await approve(step, 'lea');

    expect(bank.paid).toEqual([900]);
  });

  it('by an edit on a request in which they have no veto', async () => {
    const { plan, bank, desk, approve } = await openPaymentRuns();
    const approval = { ...by('lea', 'fay', 'ben'), rule: { quorum: 2, veto: false }, editable: ['amount'] };
    const run = await plan([invoice(1)], { plan: by('lea', 'fay', 'ben'), terms: { approval } });
    await run.vote('fay');
    const step = (await run.apply())!;
    await approve(step, 'lea', { amount: 400 });
    await desk.tell(step.draftId, 'reject', { by: 'fay', reason: 'That is too much.' });
    for (const person of ['ben', 'lea']) await approve(step, person);

    expect(bank.paid).toEqual([1]);
  });

  it('by a value that the list hides', async () => {
    const { plan, bank, approve } = await openPaymentRuns();
    const run = await plan([invoice(1, { memo: `ghp_${'a1B2'.repeat(9)}` })], { plan: by('ben') });
    await run.vote('ben');
    const step = (await run.apply())!;

    await approve(step, 'lea');
    expect(bank.paid).toEqual([]);
    await approve(step, 'ben');
    expect(bank.paid).toEqual([1]);
  });

  it.each([
    ['a step', [invoice(900)]],
    ['an unplanned action', []],
  ])('by someone who has left their group, for %s', async (_what, steps) => {
    const { plan, bank, desk, approve } = await openPaymentRuns();
    const changer = { by: 'olga', time: new Date().toISOString() };
    for (const id of ['lea', 'ben'])
      await desk.store.principals.add({ id, kind: 'person', groups: ['managers'], email: null }, changer);
    const run = await plan(steps, { plan: { approvers: [{ group: 'managers' }] } });
    await run.vote('lea');
    await desk.store.principals.update('lea', { leave: ['managers'] }, changer);
    const action = (await run.apply()) ?? (await run.propose(invoice(900)));

    await approve(action, 'lea');
    expect(bank.paid).toEqual([]);
    await approve(action, 'ben');
    expect(bank.paid).toEqual([900]);
  });

  it('by two votes from one of their groups', async () => {
    const { plan, bank, approve } = await openPaymentRuns();
    const approvers = Object.entries({ lea: 'sales', fay: 'sales', ben: 'legal' }).map(([id, group]) => ({
      id,
      groups: [group],
    }));
    const run = await plan([], { plan: { approvers, rule: { quorum: { sales: 1, legal: 1 } } } });
    for (const person of ['lea', 'ben']) await run.vote(person);
    await run.apply();
    const action = await run.propose(invoice(900));

    for (const person of ['lea', 'fay']) await approve(action, person);
    expect(bank.paid).toEqual([]);
    await approve(action, 'ben');
    expect(bank.paid).toEqual([900]);
  });
});

it('an unplanned action needs a reason if its plan did', async () => {
  const { plan, approve, readRequest } = await openPaymentRuns();
  const run = await plan([], { plan: { ...by('lea'), rule: { needsReason: true } } });
  await run.vote('lea', { reason: 'Nothing is due.' });
  await run.apply();
  const action = await run.propose(invoice(900));
  await approve(action, 'lea');

  expect(await readRequest(action)).toMatchObject({ status: 'pending', votes: [] });
});

it("the operator's rule for irreversible actions applies to a program's imitation of a plan", async () => {
  const { desk } = await openPaymentRuns();
  desk.configure({ approvalRules: MinimumApprovalRules.parse({ irreversible: by('fay') }) });
  const action = { kind: 'plan', target: {}, payload: { exact: true, steps: [] } };
  const request = { title: 'Drop the table', action, requester: 'gus', irreversible: true, ...by('ben') };
  const opening = { workflowId: approvalWorkflowId('drop'), call: '1', nowMs: Date.now(), execution: '1', isNew: true };

  await expect(openApprovalRequest(request, opening, desk.workerDeps)).rejects.toThrow(/fay/);
});
