import { describe, expect, it } from 'vitest';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import type { Store } from '../../../src/store/open.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';

const HOUR = 3_600_000;
const both = (...ids: string[]) => ({ ...by(...ids), rule: { quorum: 2 } });

async function disable({ principals }: Store, id: string) {
  const changer = { by: 'olga', time: new Date().toISOString() };
  await principals.add({ id, kind: 'person', groups: [], email: null }, changer);
  await principals.update(id, { active: false }, changer);
}

describe("a plan's votes", () => {
  it('leave a step that needs someone else to its own request, as the list says', async () => {
    const { plan, approve, bank, desk } = await openPaymentRuns();
    const run = await plan([invoice(900), invoice(20_000), invoice(901)]);
    await run.vote('lea');
    const step = (await run.apply())!;

    expect(run.steps.map(({ asks }) => asks?.text)).toEqual([
      undefined,
      'It needs its own approval from fay and lea.',
      undefined,
    ]);
    expect(bank.paid).toEqual([900]);
    await approve(step, 'lea');
    expect(await approve(step, 'fay')).not.toHaveProperty('approvedIn');
    await run.apply();
    expect(bank.paid).toEqual([900, 20_000, 901]);
    expect((await desk.store.ledger.listEntries({ type: 'draft.created' })).map(({ body }) => body)).toMatchObject(
      [1, 2, 3].map((number) => ({ approvedIn: run.planId, step: number })),
    );
  });

  it('cover that step if its approvers have approved the plan too', async () => {
    const { plan, proceed } = await openPaymentRuns();
    const run = await plan([invoice(20_000)], { plan: both('lea', 'fay') });
    await run.vote('lea');
    await run.vote('fay');

    expect(run.steps[0]?.asks).toBeUndefined();
    expect(await proceed((await run.openStep())!)).toMatchObject({ status: 'completed', approvedIn: run.planId });
  });

  it.each([
    { voter: 'lea', paid: [900] },
    { voter: 'ben', paid: [] },
  ])('count by who voted, not by who was asked: $voter', async ({ voter, paid }) => {
    const { plan, bank } = await openPaymentRuns();
    const run = await plan([invoice(900)], { plan: by('lea', 'ben') });
    await run.vote(voter);
    await run.apply();

    expect(run.steps[0]?.asks).toMatchObject({ isUncertain: true, unlessBy: ['lea'] });
    expect(bank.paid).toEqual(paid);
  });

  it.each([{ skip: [] }, { skip: [2] }])(
    "don't override the veto of someone who was outvoted, with $skip unticked",
    async (edits) => {
      const { plan } = await openPaymentRuns();
      const run = await plan([invoice(1), invoice(2)], {
        plan: { ...by('lea', 'fay'), rule: { veto: false } },
        terms: { approval: by('lea', 'fay') },
      });
      await run.vote('fay', { verdict: 'reject' });
      await run.vote('lea', { edits });

      expect(await run.apply()).toMatchObject({ status: 'pending', votes: [] });
    },
  );

  it("don't count for a step that bars the requester", async () => {
    const { plan } = await openPaymentRuns();
    const run = await plan([invoice(1)], {
      plan: { ...by('gus'), rule: { requesterMayDecide: true } },
      terms: { approval: by('gus', 'fay') },
    });
    await run.vote('gus');

    expect(await run.apply()).toMatchObject({ status: 'pending', barred: ['gus'] });
  });

  it.each([{ approval: 'rules' }, { approval: by('ben', 'fay') }])(
    "don't count once their author is disabled: %j",
    async (terms) => {
      const { plan, desk, bank } = await openPaymentRuns();
      const run = await plan([invoice(1)], { plan: by('ben', 'fay'), terms });
      await run.vote('ben');
      await disable(desk.store, 'ben');

      expect(await run.apply()).toMatchObject({ status: 'pending' });
      expect(bank.paid).toEqual([]);
    },
  );

  it('need a reason if a step does', async () => {
    const { plan, bank } = await openPaymentRuns();
    const run = await plan([invoice(1)], { terms: { approval: { ...by('lea'), rule: { needsReason: true } } } });

    expect(await run.vote('lea')).toMatchObject({ status: 'pending' });
    await run.vote('lea', { reason: 'Leave the first one.' });
    await run.apply();
    expect(bank.paid).toEqual([1]);
  });

  it('are the approval of an irreversible kind with "approval: none"', async () => {
    const { plan, bank, listKinds } = await openPaymentRuns();
    listKinds([]);
    const run = await plan([invoice(1)], { terms: { approval: 'none' } });
    await run.vote('lea');
    await run.apply();

    expect(bank.paid).toEqual([1]);
  });

  it("aren't replaced by a step's timeout", async () => {
    const { plan, proceed } = await openPaymentRuns({ kind: { undo: 'yes' } });
    const run = await plan([invoice(1)], {
      terms: { approval: { ...by('fay'), onTimeout: 'approve', timeoutSeconds: 600 } },
    });
    await run.vote('lea');
    const step = (await run.apply())!;

    expect(await withClockAhead(HOUR, () => proceed(step))).toMatchObject({ status: 'expired' });
    await run.apply();
    expect((await run.readAgent()).planProgress?.stop).toMatchObject({ step: 1, cause: 'undecided' });
  });
});

describe("the operator's approval rules", () => {
  it.each(['opens', 'is claimed'])('stop the plan if they are violated when a step %s', async (moment) => {
    const { plan, desk, proceed, bank } = await openPaymentRuns();
    const run = await plan([invoice(1), invoice(2)], { terms: { approval: by('lea') } });
    await run.vote('lea');
    const step = moment === 'opens' ? undefined : await run.openStep();
    desk.configure({ approvalRules: MinimumApprovalRules.parse({ pay_invoice: { quorum: 2 } }) });
    if (step) await proceed(step);
    await run.apply();

    expect((await run.readAgent()).planProgress?.stop).toMatchObject({ step: 1, cause: 'refused' });
    expect(bank.paid).toEqual([]);
  });

  it('for irreversible actions apply to the step, and let others approve the plan', async () => {
    const { plan, desk } = await openPaymentRuns();
    desk.configure({ approvalRules: MinimumApprovalRules.parse({ irreversible: by('fay') }) });
    const run = await plan([invoice(1)], { terms: { approval: by('fay') } });
    await run.vote('lea');

    expect(await run.apply()).toMatchObject({ status: 'pending', approvers: ['fay'] });
  });
});

describe('a budget', () => {
  const three = () => [invoice(400), invoice(401), invoice(402)];

  it("is charged if the rules' approvers didn't vote, and the list says where it runs out", async () => {
    const { plan, bank } = await openPaymentRuns();
    const run = await plan(three(), { plan: by('ben') });
    await run.vote('ben');

    expect(run.steps.map(({ asks }) => asks?.code)).toEqual([undefined, undefined, 'budget']);
    expect(await run.apply()).toMatchObject({ approvers: ['lea'] });
    expect(bank.paid).toEqual([400, 401]);
  });

  it("isn't charged if they did", async () => {
    const { plan, bank, pay } = await openPaymentRuns();
    const run = await plan(three());
    await run.vote('lea');
    await run.apply();
    await pay({ amount: 500 });

    expect(run.steps.filter(({ asks }) => asks)).toEqual([]);
    expect(bank.paid).toEqual([400, 401, 402, 500]);
  });

  it('is charged if the only one of them who voted is the requester', async () => {
    const rules = PAYABLES_RULES.replace('[lea]', '[lea, gus]');
    const { plan, bank, desk } = await openPaymentRuns({ rules, kind: { undo: 'yes' } });
    const run = await plan(three(), { plan: { ...by('gus'), rule: { requesterMayDecide: true } } });
    await run.vote('gus');
    const changer = { by: 'olga', time: new Date().toISOString() };
    for (const id of ['lea', 'gus'])
      await desk.store.principals.add({ id, kind: 'person', groups: [], email: null }, changer);
    // Any earlier, and the vote would need a proof.
    desk.configure({ trustNamespace: false });

    expect(await run.apply()).toMatchObject({ status: 'pending', barred: ['gus'] });
    expect(bank.paid).toEqual([400, 401]);
  });

  it('is charged if one of them was outvoted', async () => {
    const { plan, bank } = await openPaymentRuns({ rules: PAYABLES_RULES.replace('[lea]', '[lea, fay]') });
    const run = await plan(three(), { plan: { ...by('lea', 'fay'), rule: { veto: false } } });
    await run.vote('fay', { verdict: 'reject' });
    await run.vote('lea');

    expect(await run.apply()).toMatchObject({ status: 'pending' });
    expect(bank.paid).toEqual([400, 401]);
  });

  it('without approvers is only lifted by a request that says so', async () => {
    const rules = '{ version: 2, allow: [{ tool: pay_invoice, budget: { sum: input.amount, max: 1000, per: 24h } }] }';
    const { plan, bank, approve } = await openPaymentRuns({ rules });
    const run = await plan(three());
    await run.vote('lea');
    const step = (await run.apply())!;

    expect(bank.paid).toEqual([400, 401]);
    expect(await approve(step, 'lea')).toMatchObject({ status: 'completed' });
  });
});

describe('an unplanned action', () => {
  it.each([
    { approval: 'none', amount: 1, needs: ['ben'] },
    { approval: 'rules', amount: 1, needs: ['ben'] },
    { approval: 'rules', amount: 900, needs: ['lea', 'ben'] },
    { approval: by('fay'), amount: 900, needs: ['ben', 'lea', 'fay'] },
  ])("needs the plan's approvers and its own: $needs", async ({ approval, amount, needs }) => {
    const { plan, approve, readRequest, desk, bank } = await openPaymentRuns({ kind: { undo: 'yes' } });
    const run = await plan([], { plan: by('ben'), terms: { approval } });
    await run.vote('ben');
    await run.apply();
    const action = await run.propose(invoice(amount));

    expect(await readRequest(action)).toMatchObject({ warningCode: 'outside_plan' });
    for (const person of needs) {
      expect(bank.paid).toEqual([]);
      await approve(action, person);
    }
    expect(bank.paid).toEqual([amount]);
    expect(await desk.recorded(run.runId)).not.toContain('violation');
  });

  it("isn't covered by the standing approval that covers a step", async () => {
    const { plan, desk, proceed } = await openPaymentRuns({ kind: { undo: 'yes' } });
    const { id } = await grantIn(
      desk.store,
      aMandate({}, { kinds: ['pay_invoice'], agents: ['clerk'], targets: [{ vendor: '*' }] }),
    );
    const run = await plan([invoice(1)], { terms: { approval: by('fay') } });
    await run.vote('lea');

    expect(await proceed((await run.openStep())!)).toMatchObject({
      status: 'completed',
      mandate: id,
      approvedIn: run.planId,
    });
    await run.apply();
    expect(await run.propose(invoice(2))).toMatchObject({ status: 'pending' });
  });

  it('still asks after it has waited for its facts', async () => {
    const { plan, desk, proceed, readRequest } = await openPaymentRuns();
    const run = await plan([]);
    await run.vote('lea');
    await run.apply();
    const { askForFacts } = desk.workerDeps;
    desk.configure({ askForFacts: async () => undefined });
    const action = await run.propose(invoice(1));
    desk.configure({ askForFacts: askForFacts! });
    await withClockAhead(HOUR, () => proceed(action));

    expect(await readRequest(action)).toMatchObject({ status: 'pending', warningCode: 'outside_plan' });
  });
});
