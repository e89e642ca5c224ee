import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, inject, it } from 'vitest';
import { archive, deleteMailbox, payExpenses, REPLAN, revoke } from '../../workflows/plan/offboarding.ts';
import { expectReadable, readMain, SCREENS, useOffboarding } from './offboarding-in-browser.ts';

/** Checks that a text can be read without scrolling, above a phone's buttons. */
async function expectOnFirstScreen(page: Page, text: string | RegExp): Promise<void> {
  const box = (await page.getByText(text).first().boundingBox())!;
  const bar = (await page.locator('.decision-bar').boundingBox())!;
  const isCovered = bar.x < box.x + box.width;
  expect(box.y + box.height).toBeLessThan(isCovered ? bar.y : page.viewportSize()!.height);
}

describe.skipIf(inject('chromium') === '')('a plan at a glance', () => {
  const { world, signIn } = useOffboarding();

  describe('with 60 steps', () => {
    let path: string;
    beforeAll(async () => {
      const people = Array.from({ length: 29 }, (_, index) => `Temp ${index + 1}`);
      const steps = people.flatMap((name) => [archive(name), deleteMailbox(name)]);
      path = `/requests/${(await world.plan([...steps, payExpenses('taxi', 20.1), payExpenses('hotel', 900)])).planId}`;
    }, 600_000);

    it.each(SCREENS)('says first what it deletes, and follows the ticks, at $width pixels', async ({ screen }) => {
      const page = await signIn('ana', screen, path);
      await expectReadable(page);
      await expectOnFirstScreen(page, '29 × Delete mailbox');
      expect((await readMain(page)).match(/18,?342/g)).toHaveLength(1);

      const box = page.getByRole('checkbox', { name: 'hotel' });
      await page.getByRole('checkbox', { name: "Delete Temp 7's" }).click();
      await page.getByText('28 × Delete mailbox').waitFor();
      await page.getByRole('heading', { name: '59 of 60 actions' }).waitFor();
      await box.scrollIntoViewIfNeeded();
      const before = (await box.boundingBox())!.y;
      await box.click();
      await page.getByText('Amount: 20.10 EUR', { exact: true }).waitFor();
      expect((await box.boundingBox())!.y).toBeCloseTo(before, -1);
    });

    it("says so when its summary can't follow the ticks", async () => {
      const { screen } = SCREENS[0]!;
      const offline = await signIn('ana', screen, path);
      await offline.route('**/summary?*', (route) => route.abort());
      const scriptless = await signIn('ana', { ...screen, javaScriptEnabled: false }, path);

      for (const page of [offline, scriptless]) {
        const note = page.getByText("This summary doesn't follow your ticks");
        expect(await note.isVisible()).toBe(false);
        await page.getByRole('checkbox', { name: 'hotel' }).press('Space');
        await note.waitFor();
      }
    });
  });

  it.each(SCREENS)('opens a second plan with what happened to the first, at $width pixels', async ({ screen }) => {
    const systems = ['Slack', 'Payroll', 'Broken', 'Jira', 'Zoom'];
    const { run, planId } = await world.plan([...systems.map((system) => revoke(system)), archive()], REPLAN);
    await run.decide('approve', { edits: { skip: [2] } });
    (await (await run.next()).step(revoke('Broken', 'Try again'), revoke('Jira'), archive(), deleteMailbox())).finish();
    const page = await signIn('ana', screen, `/requests/${await run.request(planId)}`);

    await expectReadable(page);
    await expectOnFirstScreen(page, 'Plan 1 ran 1 of 5 ticked steps, and stopped at step 3');
    const text = await readMain(page);
    expect(text).toMatch(
      /Drops 1 unfinished step.*Broken Changed.*Jira Unchanged.*mailbox New.*not in this plan Revoke Jonas's access to Zoom/,
    );
    expect(text.match(/read-only/g)).toHaveLength(1);
    expect(await page.locator('.warnings').count()).toBe(0);
  });

  it.each(SCREENS)(
    'shows a stop once, and in red only until the job moves on, at $width pixels',
    async ({ screen }) => {
      const { run, planId } = await world.plan(['Payroll', 'Broken', 'Jira', 'Zoom'].map((system) => revoke(system)));
      await run.decide('approve', { edits: { skip: [1] } });
      (await run.next()).call(revoke('Jira'));
      const first = await run.request(planId);
      const page = await signIn('ana', screen, `/requests/${first}`);

      await expectReadable(page);
      await expectOnFirstScreen(page, 'The plan stopped at step 2');
      expect(await page.locator('.warnings').allInnerTexts()).toEqual([expect.stringContaining('read-only')]);
      expect((await readMain(page)).match(/read-only|Payroll/g)).toEqual(['read-only']);

      await run.decide('approve');
      (await run.next()).call(revoke('Zoom'));
      await page.goto(new URL(`/requests/${await run.request(first)}`, page.url()).href);
      expect(await page.locator('.warnings').count()).toBe(0);
    },
  );
});
