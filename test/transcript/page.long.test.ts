import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { SCREENS } from '../server/approval/offboarding-in-browser.ts';
import { expectEqualsReloaded } from '../support/live-page.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../support/page-browser.ts';
import { findPageFaults } from '../support/page-faults.ts';
import type { TranscriptContent } from '../../src/contract/agent/transcript.ts';
import type { Run } from '../workflows/workflow-agent/world.ts';
import { end, hold, look, Office, pay, ROLES } from './office.ts';

const OVERFLOW = 'document.documentElement.scrollWidth - innerWidth';
const UNFOLD = `for (const fold of document.querySelectorAll('.transcript details')) fold.open = true`;

describe.skipIf(inject('chromium') === '')('a transcript in a browser', () => {
  const office = new Office();
  let site: PageInBrowser;
  let planned: Run;

  beforeAll(async () => {
    await office.open();
    site = await startPageInBrowser([], { running: office.mandate });
    await site.restart(ROLES);
    planned = await office.startJob([
      [look({ says: `<img src=x>\u202Egnp.exe\n${'W'.repeat(300)}` }), look({ error: 'No such account' })],
      [pay('mallory'), pay('bo')],
      'Bo gets 5. Mallory is blocked, so I left that invoice out.',
    ]);
    await planned.request();
  });
  afterAll(async () => {
    await site?.stop();
    await office.close();
  });

  /** Adds entries without a model, and without a change in the ledger. */
  function append({ id: run }: Run, turn: number, contents: readonly TranscriptContent[]): Promise<void> {
    const event = { run, stage: 'work', turn, requestId: '', eventKey: `${turn}`, time: new Date().toISOString() };
    return office.mandate.store.transcripts.append(event, (progress) => ({ contents, progress }));
  }

  it.each(SCREENS)("is on the run's page and on its own at $width pixels", async ({ screen }) => {
    const page = await site.signIn('ana', screen, `/runs/${planned.id}`);
    for (const path of ['', '/transcript']) {
      await page.goto(`${site.url}/runs/${planned.id}${path}`);
      expect(await page.locator('.is-problem', { hasText: 'Mallory is blocked' }).isVisible()).toBe(true);

      await page.evaluate(UNFOLD);
      expect(await page.locator('.transcript').innerText()).toContain('<img src=x>\\u202egnp.exe\nW');
      expect(await findPageFaults(page)).toEqual([]);
      expect(await page.evaluate(OVERFLOW)).toBeLessThanOrEqual(0);
    }
  });

  it('grows while the run works, and an open call stays open as it moves', async () => {
    const ending = hold([end('finish', 'Nothing is due.')]);
    const run = await office.startJob([[look({ says: 'Numbat' })], ending.step]);
    await office.waitForEntries(run, 4);
    const page = await site.signIn('otto', DESK, `/runs/${run.id}`);
    await page.getByText('Call 1:').click();
    await page.waitForResponse(page.url());

    const prompts = Array.from({ length: 48 }, () => ({ type: 'prompt', role: 'user', text: 'More' }) as const);
    await append(run, 2, prompts);
    await page.getByRole('link', { name: 'Show the whole transcript' }).waitFor();

    expect(await page.locator('.transcript details[open]').allInnerTexts()).toEqual([
      expect.stringMatching(/^Call 1:.*Numbat/s),
    ]);
    ending.release();
    await page.locator('.transcript').getByText('Nothing is due.').waitFor();
    await expectEqualsReloaded(page);
  });

  it('fits 300 reads and 100 steps on one page', async () => {
    const run = await office.startJob([[end('finish', 'Nothing is due.')]]);
    await run.result();
    const contents = Array.from({ length: 400 }, (_, index): TranscriptContent[] => {
      const [call, name] = [index + 1, 'bank__balance'];
      return [
        { type: 'reply', model: 'small', ms: 900, text: '', calls: [{ number: call, name, input: { page: call } }] },
        { type: 'result', call, name, outcome: 'completed', text: 'word '.repeat(index < 300 ? 800 : 20) },
      ];
    });
    await append(run, 2, contents.flat());

    expect((await office.readPage('otto', `/runs/${run.id}`)).length).toBeLessThan(150_000);
    const page = await site.signIn('otto', PHONE, `/runs/${run.id}/transcript`);
    expect(await page.locator('.transcript-call').count()).toBe(401);
    expect(await page.getByText('only keeps a part').count()).toBe(0);
    expect(await page.locator('*').count()).toBeLessThan(12_000);
  });
});
