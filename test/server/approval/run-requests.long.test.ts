import { describe, expect, inject, it } from 'vitest';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';
import { archive, deleteMailbox, revoke, transfer } from '../../workflows/plan/offboarding.ts';
import { tool } from '../../workflows/workflow-agent/model.ts';
import { expectReadable, readMain, SCREENS, useOffboarding } from './offboarding-in-browser.ts';

describe.skipIf(inject('chromium') === '')("a run's requests", () => {
  const { world, signIn, addApprover } = useOffboarding();
  const FREE = ['revoke_access', 'transfer_files'].map((kind) => ({ kind, approval: 'none' as const }));

  describe.each(SCREENS)('at $width pixels', ({ screen }) => {
    it('show an earlier failure on the first screen, then the objective, the plan and the other actions', async () => {
      const run = await world.start({ stage: { plan: { agent: true } } });
      (await run.next()).finish('Close his accounts, then delete his mailbox.');
      const failed = await (await run.next()).step(revoke('Broken'));
      (await failed.step(transfer())).call(deleteMailbox());
      const page = await signIn('ana', screen, `/requests/${await run.request()}`);

      await expectReadable(page);
      const text = await readMain(page);
      expect(text).toMatch(/An earlier action failed.*read-only.*leaves on Friday.*Close his accounts.*to Mira Done/);
      expect(text).not.toContain('track record');
      expect((await page.getByText('The system is read-only').boundingBox())?.y).toBeLessThan(500);
    });

    it("say that a text plan isn't enforced, and lead to the run, where the next one appears", async () => {
      const { id, approval } = await addApprover();
      const actions = [...FREE, { kind: 'archive_mailbox', approval }];
      const run = await world.start({ stage: { plan: { agent: true, approval }, actions } });
      (await run.next()).finish('Archive his mailbox, and nothing else.');
      const page = await signIn(id, screen, `/requests/${await run.request()}`);
      await expectReadable(page);
      expect(await readMain(page)).toMatch(/isn't enforced.*without asking: Revoke access, Transfer files\./);

      await page.getByRole('button', { name: 'Approve' }).dblclick();
      await page.waitForURL(`**/runs/${run.id}?**`);
      expect(await readMain(page)).toContain('You approved');
      (await run.next()).call(archive());
      await page.getByRole('link', { name: 'Open the request' }).first().dblclick();
      await page.getByRole('heading', { name: "Archive Jonas's mailbox" }).waitFor();

      expect(await world.client.inbox({ run: run.id })).toMatchObject([{ votes: [] }]);
    });

    it('show a failure that happens while they wait, also if they are decided together', async () => {
      const { id, approval } = await addApprover();
      const actions = [...FREE, { kind: 'archive_mailbox', approval }];
      const run = await world.start({ stage: { plan: undefined, actions } });
      (await run.next()).reply({ unawaited: [archive(), archive('Sales')] });
      await until('both requests', async () => (await world.client.inbox({ run: run.id })).length === 2);
      const page = await signIn(id, screen, `/requests/${await run.request()}`);

      (await run.next()).call(revoke('Broken'));
      await page.getByText('The system is read-only').waitFor();
      expect(await page.getByRole('button', { name: 'Approve' }).isDisabled()).toBe(true);

      await page.goto(new URL('/inbox', page.url()).href);
      await page.getByText('and 1 similar').click();
      await expectReadable(page);
      expect(await readMain(page)).toMatch(/leaves on Friday.*read-only/);
      await page.getByRole('button', { name: 'Approve' }).click();
      await page.waitForURL(`**/runs/${run.id}?**`);
    });

    it("present a finding as a question, and give the agent the overseer's answer", async () => {
      const { id, approval: overseer } = await addApprover();
      const run = await world.start({ stage: { plan: undefined }, agent: { budget: { overseer } } });
      (await run.next()).call(tool('finding', { title: 'Two people are called Jonas', details: 'Who is leaving?' }));
      const page = await signIn(id, screen, `/requests/${await run.request()}`);
      await expectReadable(page);
      expect(await readMain(page)).toMatch(/Who is leaving\?.*Stop…/);

      await page.getByLabel('Comment for the agent').fill('Jonas Weber');
      await page.getByRole('button', { name: 'Continue' }).click();

      expect((await run.nextInTurn(2)).turn.prompt).toContain('Jonas Weber');
    });

    it("leave out a gate's run, stage and empty fields", async () => {
      const { id, approval } = await addApprover();
      await world.client.start(aRunRequest([aGate(approval)]), { runId: id });
      const { requestId } = await until('the gate', async () => (await world.client.inbox({ run: id }))[0]);
      const page = await signIn(id, screen, `/requests/${requestId}`);

      await expectReadable(page);
      expect(await page.locator('.request-body dt').allInnerTexts()).toEqual([]);
    });
  });
});
