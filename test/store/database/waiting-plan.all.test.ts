import { expect, it } from 'vitest';
import { readAppliedPlans } from '../../../src/activities/run/read-plans.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { findCurrentStep } from '../../../src/policy/plan/progress.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { invoice } from '../../activities/plan/payment-run.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { BANK_PIN } from './recorded-bank.ts';
import { openRecorded, openRecordedBank } from './recorded-runs.ts';

// A workflow agent wrote this database under `PAYABLES_RULES`. Its run `paid` has paid invoice R-1, whose number is its
// key. The exact plan of the run `waiting` has three more invoices, for 600, 700 and 800, and waits for Lea.
describeOnSqlite('the runs of version 0.7.0', (fresh) => {
  it('carry out the ticked steps of a waiting exact plan', async () => {
    const { resume, bank, desk } = await openRecorded(fresh, '9-plan');
    const run = await resume('waiting');

    await run.vote('lea', { edits: { skip: [2] } });
    await run.apply();

    expect(bank.paid).toEqual([600, 800]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it('keep a used key from running again', async () => {
    const { pay, bank } = await openRecorded(fresh, '9-plan');

    const repeat = await pay({ invoice: 'R-1', amount: 90 });
    await pay({ invoice: 'R-5', amount: 91 });

    expect(repeat.errorCause?.code).toBe('key_used');
    expect(bank.paid).toEqual([91]);
  });
});

// Plan 1 of the run `replanned` has paid 600, failed to pay 700 and never started on 800. Plan 2 lists 700, 800 and
// 900, and waits for Lea. The kind has no key, which would prevent a second payment by itself.
describeOnSqlite('the second plan of version 0.8.0', (fresh) => {
  async function openSecondPlan() {
    const runs = await openRecorded(fresh, '10-replan', { kind: { key: undefined } });
    return { ...runs, run: await runs.resume('replanned') };
  }

  it('runs its ticked steps once, and none of the first plan', async () => {
    const { run, bank, desk } = await openSecondPlan();

    await run.vote('lea', { edits: { skip: [2] } });
    await run.apply();
    await run.apply();

    expect(bank.paid).toEqual([700, 900]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it('tells its approver what happened to the first plan', async () => {
    const { run } = await openSecondPlan();

    const list = readExactPlan((await run.readPlan()).action);

    expect(list?.number).toBe(2);
    expect(list?.before?.steps.map(({ outcome }) => outcome)).toEqual(['done', 'failed', 'not_started']);
  });

  it("keeps the first plan in the run's report", async () => {
    const { run, desk } = await openSecondPlan();

    await run.vote('lea');
    await run.apply();

    expect(await readAppliedPlans(run.runId, desk.store, Infinity)).toMatchObject([
      {
        number: 1,
        stop: { step: 2, cause: 'failed', reason: expect.stringContaining('The account is closed') },
        steps: [
          { status: 'done' },
          { status: 'failed', plannedAgainIn: 2 },
          { status: 'not_started', plannedAgainIn: 2 },
        ],
      },
      { number: 2, steps: [{ status: 'done' }, { status: 'done' }, { status: 'done' }] },
    ]);
  });
});

// With `bank/pay`, the run `tool-paid` has paid 600 to acme. The plan of the run `tool-waiting` lists 700 for globex
// and 800 for initech, and waits for Lea.
describeOnSqlite('the MCP steps of version 0.8.0', (fresh) => {
  it('call their tool once each after the approval', async () => {
    const { resume, listCalls, desk } = await openRecordedBank(fresh, '10-mcp');
    const run = await resume('tool-waiting');

    await run.vote('lea');
    await run.apply();
    await run.apply();

    expect(listCalls()).toEqual(['pay globex 700', 'pay initech 800']);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it("keep their titles on the plan's page, and run on the approval of the stored digest", async () => {
    const { resume, listCalls, desk } = await openRecordedBank(fresh, '10-mcp');
    const run = await resume('tool-waiting');
    const pages = new PageWorld(desk.store);
    if ((await desk.store.principals.get('lea')) === undefined) await pages.people('lea');

    const page = await pages.get(`/requests/${run.planId}`, await pages.signIn('lea'));
    await run.vote('lea', { digest: 'sha256:ea3f3ffc441c30d969fd2bcb18bf0cc5727dd6ac431930062ed0aecd2567257a' });
    await run.apply();

    const titles = ['Pay: to globex, amount 700', 'Pay: to initech, amount 800'];
    const text = readUnfoldedText(await page.text());
    expect(page.status).toBe(200);
    for (const title of titles) expect(text).toContain(title);
    expect(await readAppliedPlans(run.runId, desk.store, Infinity)).toMatchObject([
      { steps: titles.map((title) => ({ title, status: 'done' })) },
    ]);
    expect(listCalls()).toHaveLength(2);
  });

  it("don't run if their tool has been pinned again", async () => {
    const { resume, listCalls, desk } = await openRecordedBank(fresh, '10-mcp', {
      ...BANK_PIN,
      description: 'Pays a supplier, for a fee.',
    });
    const run = await resume('tool-waiting');

    await run.vote('lea');
    await run.apply();

    expect(listCalls()).toEqual([]);
    expect(await readAppliedPlans(run.runId, desk.store, Infinity)).toMatchObject([
      { stop: { step: 1, reason: expect.stringContaining('pinned again') } },
    ]);
  });

  it('stay done, and keep their key from running again', async () => {
    const { pay, approve, listCalls, desk } = await openRecordedBank(fresh, '10-mcp');
    const action = { kind: 'bank/pay', target: {}, payload: { to: 'acme', amount: 600 } };

    const repeat = await pay({}, { action });
    await approve(await pay({}, { action: { ...action, payload: { to: 'acme', amount: 601 } } }), 'lea');

    expect(await readAppliedPlans('tool-paid', desk.store, Infinity)).toMatchObject([{ steps: [{ status: 'done' }] }]);
    expect(repeat.errorCause?.code).toBe('key_used');
    expect(listCalls()).toEqual(['pay acme 601']);
  });
});

// Plan 1 of the run `halfway` has paid 600, failed to pay 700 and never started on 800. Plan 2 lists 700, 750, 800 and
// 900, and Lea has unticked 750. It has paid 700, and the action for 800 is open. The kind has no key.
describeOnSqlite('a plan of version 0.9.0 that is halfway through', (fresh) => {
  async function finishPlan() {
    const runs = await openRecorded(fresh, '11-halfway', { kind: { key: undefined } });
    const run = await runs.resume('halfway');
    await runs.proceed({ draftId: findCurrentStep(await run.readAgent())!.actionId });
    await run.apply();
    return { ...runs, run };
  }

  it('runs each remaining step once, and reports both plans', async () => {
    const { run, bank, desk } = await finishPlan();

    expect(bank.paid).toEqual([800, 900]);
    const plans = await readAppliedPlans(run.runId, desk.store, Infinity);
    expect(plans?.map(({ steps }) => steps.map(({ status }) => status))).toEqual([
      ['done', 'failed', 'not_started'],
      ['done', 'skipped', 'done', 'done'],
    ]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it("returns the receipt of the first plan's payment instead of listing it again", async () => {
    const { run } = await finishPlan();
    const paid = invoice(600, { invoice: '4ef2ddf2-2815-4671-9506-7c8d3d42bdde' });

    expect(await run.add(paid)).toMatchObject({ outcome: 'completed', receipt: { transfer: 'T-77' } });
  });
});
