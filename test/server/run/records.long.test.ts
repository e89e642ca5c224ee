import type { BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { aDispatch, becomes, startDispatch } from '../../support/dispatches.ts';
import { fillRecords } from '../../support/example-records.ts';
import { OVERLAPS } from '../../support/overlaps.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { selectRepetitions } from '../../support/repetitions.ts';

const LOOKS: readonly (readonly [string, BrowserContextOptions])[] = [
  ['390 pixels, without scripts', { ...PHONE, javaScriptEnabled: false }],
  ['1280 pixels', DESK],
];

describe.skipIf(inject('chromium') === '')('runs and records in a browser', () => {
  let world: PageInBrowser;
  let receiver: Receiver;
  let screens: Readonly<Record<string, string>>;
  beforeAll(async () => {
    receiver = await startReceiver();
    world = await startPageInBrowser(['ana'], { env: receiver.env });
    screens = await fillRecords(world.mandate.store);
  });
  afterAll(async () => {
    await world?.stop();
    await receiver?.close();
  });

  /** Opens a page and signs in on the way, which works without scripts. */
  const show = async (path: string, look: BrowserContextOptions): Promise<Page> => {
    const page = await world.open(look);
    await page.goto(`${world.url}${path}`);
    await page.getByLabel('Your personal token').fill(await createOneTimeSignInToken('ana', world.mandate.store));
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.waitForURL(`**${path}`);
    return page;
  };

  describe.each(selectRepetitions(LOOKS))('at %s', (_, look) => {
    it('explains a failed run, opens the log, and runs it again from the stage that failed', async () => {
      const mandate = createMandate(world.mandate.client);
      const reason = 'The order 1017 is not in the shop';
      const stages = [
        anAgentStage(undefined, { name: 'read' }),
        anAgentStage([{ type: 'error', errorType: 'NoSuchOrder', message: reason }, 'exit:1'], { name: 'refund' }),
      ];
      const { runId } = await mandate.start(aRunRequest(stages));
      await mandate.result(runId);

      const page = await show(`/runs/${runId}`, look);
      const failure = page.getByRole('region', { name: 'Failed in the “refund” stage' });
      const text = await failure.locator('p').first().innerText();
      await page.getByRole('link', { name: 'Open log' }).click();
      await page.waitForURL(/\/stages\/refund/);
      await page.getByRole('heading', { name: 'refund' }).waitFor();
      await page.goBack();
      await page.getByRole('button', { name: 'Run again from “refund”' }).click();
      await page.getByText('starting at the “refund” stage').waitFor();
      const again = page.url().split('/').at(-1) ?? '';
      await mandate.result(again);

      expect(text).toContain(reason);
      expect(again).not.toBe(runId);
      const started = await world.mandate.store.ledger.listEntries({ run: again, type: 'stage.started' });
      expect(started.map(({ body }) => body['name'])).toEqual(['refund']);
    });

    it('settles an unknown outcome without an address, and keeps refused input in the form', async () => {
      const handle = await startDispatch(world.mandate.client, aDispatch(`${receiver.url}/cut`, { approval: 'none' }));
      await becomes(handle, 'needs_reconciliation');
      const id = handle.workflowId.slice('action/'.length);

      const page = await show('/unknown', look);
      const form = page.locator(`form[action="/unknown/${id}"]`);
      await form.getByLabel('How you know').fill('The receiver has it');
      // It must not choose the first button, which says the opposite.
      await page.keyboard.press('Enter');
      await form.getByLabel('Link to the result (optional)').fill('https://ana:secret@example.org/');
      await form.getByRole('button', { name: 'The action happened' }).click();
      await page.getByText('must not contain a user name').waitFor();
      const kept = await form.getByLabel('How you know').inputValue();
      await form.getByLabel('Link to the result (optional)').fill('');
      await form.getByRole('button', { name: 'The action happened' }).click();
      await page.getByText(/Recorded for/).waitFor();

      expect(kept).toBe('The receiver has it');
      expect((await createMandate(world.mandate.client).draft(id)).status).toBe('completed');
      expect(page.url()).toContain('/unknown?settled=');
    });
  });

  it.each(
    selectRepetitions([
      ['a dark phone', PHONE],
      ['a light desk', DESK],
    ]),
  )('is readable on %s, also with text of twice the size', async (_, look) => {
    const page = await world.signIn('ana', look);
    const problems: unknown[] = [];
    for (const [name, path] of Object.entries(screens)) {
      await page.goto(`${world.url}${path}`);
      const faults = await findPageFaults(page);
      const overlaps = await page.evaluate(OVERLAPS);
      await page.evaluate("document.documentElement.style.fontSize = '200%'");
      const large = await page.evaluate(OVERLAPS);
      const width = Number(await page.evaluate('document.documentElement.scrollWidth'));
      if (width > (look.viewport?.width ?? 0)) problems.push([name, 'is too wide', width]);
      problems.push(...[faults, overlaps, large].flat().map((problem) => [name, problem]));
    }

    expect(problems).toEqual([]);
  });
});
