import type { Page } from 'playwright-core';
import { describe, expect, inject, it } from 'vitest';
import { DESK, PHONE } from '../../support/page-browser.ts';
import { until } from '../../support/until.ts';
import {
  archive,
  deleteMailbox,
  fourteenActions,
  payExpenses,
  revoke,
  transfer,
} from '../../workflows/plan/offboarding.ts';
import { expectReadable, readMain, SCREENS, useOffboarding } from './offboarding-in-browser.ts';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const step = (page: Page, name: string) => page.getByRole('checkbox', { name });

describe.skipIf(inject('chromium') === '')('an exact plan in a browser', () => {
  const { world, signIn } = useOffboarding();

  it('offboards an employee on a phone with one decision, five taps and at most three messages', async () => {
    const { store } = world.mandate;
    const { run, planId, list } = await world.plan(fourteenActions());
    const page = await signIn('ana', PHONE);
    expect(await readMain(page)).toContain('14 actions 1 cannot be undone');

    await page.getByRole('link', { name: 'Plan: Offboard Jonas' }).click();
    await step(page, 'Payroll').click();
    await expectReadable(page);
    await button(page, 'Approve 13 of 14 actions').click();
    await page.getByLabel('To approve, type').waitFor();
    await page.waitForLoadState();
    await page.keyboard.type('approve');
    await expectReadable(page);
    await button(page, 'Approve 13 of 14 actions').click();
    await page.waitForURL(`**/runs/${run.id}?**`);
    await run.action('completed');
    (await run.next()).finish();

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toEqual(list.steps.map(({ title }) => title).toSpliced(3, 1));
    expect(await store.requests.listOpened(run.id)).toHaveLength(1);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
    const rows = (await store.requestTable.list({ limit: 50 })).filter(
      ({ state }) => state.draft?.request.run === run.id,
    );
    expect(rows.map(({ row }) => [row.approvedIn, row.decisions.map(({ by }) => by)])).toEqual(
      Array.from({ length: 13 }, () => [planId, ['ana']]),
    );

    await page.goto(new URL('/inbox?tab=decided', page.url()).href);
    await page.getByRole('link', { name: "Delete Jonas's mailbox" }).click();
    await page.getByText('Step 14 of a plan approved by ana').waitFor();
    await expectReadable(page);
    await page.getByRole('link', { name: 'a plan' }).click();
    await page.getByText('Steps: 13 of 13 done').waitFor();
    expect(await readMain(page)).toMatch(
      /13 of 14 actions approved.*11 × Revoke access.*Payroll Skipped.*without step 4/,
    );
    await expectReadable(page);

    await until('a message', async () => (await world.mandate.notified(run.id)).length > 0);
    expect((await world.mandate.notified(run.id)).length).toBeLessThanOrEqual(3);
  });

  it('never shows a wrong count without JavaScript, and keeps the ticks on the way back', async () => {
    const { run, planId } = await world.plan([archive(), revoke('Payroll'), deleteMailbox()]);
    const page = await signIn('ana', { ...PHONE, javaScriptEnabled: false }, `/requests/${planId}`);
    await button(page, 'Approve 3 actions').waitFor();

    await step(page, 'Payroll').press('Space');
    await button(page, 'Approve the ticked actions').press('Enter');
    await page.getByRole('link', { name: 'Back', exact: true }).press('Enter');
    await step(page, 'Delete').waitFor();
    await button(page, 'Approve 2 of 3 actions').waitFor();
    await step(page, 'Delete').press('Space');
    await button(page, 'Approve the ticked actions').press('Enter');
    await run.next();

    expect(await run.effects()).toEqual(["Archive Jonas's mailbox"]);
  });

  it("keeps the ticks and their count through a reload, the back button and a colleague's untick", async () => {
    const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: { quorum: 2 } };
    const stage = { plan: { agent: true as const, exact: true, approval } };
    const { run, planId } = await world.plan([archive(), revoke('Payroll'), deleteMailbox()], { stage });
    const page = await signIn('ana', DESK, `/requests/${planId}`);

    await step(page, 'Payroll').click();
    await page.reload();
    await button(page, 'Approve 2 of 3 actions').click();
    await page.getByLabel('To approve, type').waitFor();
    await page.goBack();
    expect(await step(page, 'Payroll').isChecked()).toBe(false);
    await button(page, 'Approve 2 of 3 actions').waitFor();
    await run.decide('approve', { by: 'ben', edits: { skip: [3] } });
    await page.getByRole('link', { name: 'Show the new version' }).click();
    await button(page, 'Approve 1 of 3 actions').click();
    await page.waitForURL(/decided=/);

    expect((await run.state(planId))?.question?.approval.action.payload['skip']).toEqual([2, 3]);
  });

  it("shows what was approved elsewhere, and not the viewer's own ticks", async () => {
    const { run, planId } = await world.plan([archive(), revoke('Payroll')]);
    const page = await signIn('ana', PHONE, `/requests/${planId}`);
    await step(page, 'Payroll').click();
    await run.decide('approve');
    await page.getByRole('heading', { name: '2 actions approved' }).waitFor();

    expect(await readMain(page)).not.toContain('Left out');
    expect(await page.getByRole('checkbox').count()).toBe(0);
  });

  it.each(SCREENS)('marks what a revision changed, at $width pixels', async ({ screen, width }) => {
    const { run, planId } = await world.plan([revoke('Payroll'), payExpenses(`trip ${width}`, 900)]);
    const page = await signIn('ana', screen, `/requests/${planId}`);
    await step(page, 'Payroll').click();
    await button(page, 'Request changes…').click();
    await page.getByText('also asked to leave out the steps that you unticked').waitFor();
    await page.getByLabel('What should the agent change?').fill('Add the hotel.');
    await button(page, 'Send to the agent').click();
    await page.waitForURL(/decided=/);
    const revising = await run.next();
    expect(revising.turn.prompt).toMatch(
      /1\. Removed by an approver: .*Payroll.*Add the hotel\..*Explain the whole plan/s,
    );
    (await revising.step(transfer(), payExpenses(`trip ${width}`, 1200), revoke('Payroll'))).finish(
      'I added the hotel.',
    );
    await page.goto(new URL(`/requests/${await run.request(planId)}`, page.url()).href);

    await expectReadable(page);
    expect(await readMain(page)).toMatch(
      /Mira New.*Changed.*Needs another approval.*1,200\.00 EUR.*last plan Amount 900\.00 EUR.*Account DE02.*Payroll Unticked earlier.*ana unticked this step, and wrote: “Add the hotel\.”/,
    );
    expect(await step(page, 'Payroll').isChecked()).toBe(false);
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('places a separate request in its plan, and offers no approval for the rest of the run', async () => {
    const approval = { approvers: [{ id: 'fay' }] };
    const { run, planId } = await world.plan([archive(), revoke('Slack')], { approval });
    await run.decide('approve', { edits: { skip: [1] } });
    const page = await signIn('fay', PHONE, `/requests/${await run.request(planId)}`);

    await expectReadable(page);
    expect(await readMain(page)).toMatch(
      /step 2 of an approved plan.*the plan stops here.*mailbox Unticked in the plan/,
    );
    expect(await page.getByRole('checkbox').count()).toBe(0);
  });

  it('offers none for an unplanned action either', async () => {
    const { run, planId } = await world.plan([]);
    await run.decide('approve');
    (await run.next()).call(revoke('Slack'));
    const page = await signIn('ana', PHONE, `/requests/${await run.request(planId)}`);

    await button(page, 'Approve').waitFor();
    expect(await page.getByRole('checkbox').count()).toBe(0);
  });
});
