import { Connection, WorkflowClient } from '@temporalio/client';
import { expect, inject, it, onTestFinished } from 'vitest';
import { recordActionStart } from '../../../src/activities/recovery/record-action.ts';
import { toRecoverableOutcome } from '../../../src/policy/dispatch/draft-state.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { tallyActions } from '../../../src/server/rules/line-tallies.ts';
import type { Store } from '../../../src/store/open.ts';
import { by, invoice, openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';

async function expectVerified(store: Store, answers: readonly string[]): Promise<void> {
  const rows = await store.requestTable.list({ tool: 'pay_invoice', includeAllowed: true, limit: 10 });
  expect(rows.map(({ row }) => row.answer)).toEqual(answers);
  expect(await auditDatabase(store)).toMatchObject({ ok: true, report: { differences: [] } });
}

describeOnEachDatabase("the record of a plan's step", (fresh) => {
  const open = async (kind = {}) => openPaymentRuns({ kind, location: (await fresh()).location });

  it("names the plan if a rule allows it, and doesn't count as that rule's request", async () => {
    const { plan, desk } = await open();
    const run = await plan([invoice(1), invoice(900)]);
    await run.vote('lea');
    await run.apply();

    await expectVerified(desk.store, ['earlier_approval', 'earlier_approval']);
    const { asked } = await tallyActions('2020-01-01T00:00:00.000Z', async () => 'any rule', desk.store);
    expect(asked.get('any rule')).toBe(1);
  });

  it("follows a step that loses the plan's approval, and is then edited", async () => {
    const { plan, desk, bank, proceed, approve } = await open();
    const run = await plan([invoice(900)]);
    await run.vote('lea');
    const step = (await run.openStep())!;
    await expectVerified(desk.store, ['earlier_approval']);
    bank.vendor.iban = 'GB33 BUKB';
    await proceed(step);
    await expectVerified(desk.store, ['open']);
    await approve(step, 'lea', { amount: 800 });

    expect(bank.paid).toEqual([800]);
    await expectVerified(desk.store, ['edited']);
  });

  it('follows a step that is postponed', async () => {
    const { plan, desk, bank, proceed } = await open();
    const run = await plan([invoice(900)]);
    await run.vote('lea');
    const { askForFacts } = desk.workerDeps;
    desk.configure({ askForFacts: async () => undefined });
    const step = (await run.openStep())!;
    await expectVerified(desk.store, []);
    desk.configure({ askForFacts: askForFacts! });
    await withClockAhead(60_000, () => proceed(step));

    expect(bank.paid).toEqual([900]);
    await expectVerified(desk.store, ['earlier_approval']);
  });

  it('names the plan if a standing approval covers it too', async () => {
    const { plan, desk } = await open({ undo: 'yes' });
    await grantIn(desk.store, aMandate({}, { kinds: ['pay_invoice'], agents: ['clerk'], targets: [{ vendor: '*' }] }));
    const run = await plan([invoice(1)], { terms: { approval: by('fay') } });
    await run.vote('lea');
    await run.apply();

    expect(await desk.recorded(run.runId)).toContain('mandate.used');
    await expectVerified(desk.store, ['earlier_approval']);
  });

  it('tells identical steps apart, and shows a vote that unticking has removed', async () => {
    const { plan, desk, bank } = await open({ key: undefined, repeatable: true });
    const same = invoice(1);
    const run = await plan([same, same, same], { plan: { ...by('lea', 'fay'), rule: { quorum: 2 } } });
    await run.vote('lea');
    await run.vote('fay', { edits: { skip: [2] } });
    await run.vote('lea');
    await run.apply();

    expect(bank.paid).toEqual([1, 1]);
    await expectVerified(desk.store, ['earlier_approval', 'earlier_approval']);
  });

  it('names the plan if a restore only recovers its claim', async () => {
    const { plan, desk, proceed } = await open();
    const run = await plan([invoice(1)]);
    await run.vote('lea');
    const { draftId } = await proceed((await run.openStep())!);
    const { state, version } = (await desk.store.requests.get(draftId))!;
    const action = toRecoverableOutcome({ ...state.draft!, status: 'executing' }, false);
    const store = await openFresh(fresh);
    const connection = await Connection.connect({ address: inject('temporalAddress') });
    onTestFinished(() => connection.close());
    const limits = { limits: undefined, perAgent: undefined };
    const deps = { workflows: new WorkflowClient({ connection }), store, limits };
    await recordActionStart({ action, summary: 'Pay', version }, undefined, deps);

    await expectVerified(store, ['earlier_approval']);
    expect(await store.requestTable.list({ person: 'lea', limit: 9 })).toMatchObject([
      { row: { approvedIn: run.planId, outcome: 'unknown' } },
    ]);
  });
});
