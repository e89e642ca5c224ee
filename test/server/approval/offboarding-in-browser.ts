import { randomUUID } from 'node:crypto';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, expect } from 'vitest';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { findJargon } from '../../support/page-jargon.ts';
import { Offboarding } from '../../workflows/plan/offboarding.ts';

export const SCREENS = [
  { width: 390, screen: PHONE },
  { width: 1280, screen: DESK },
];

/** Serves the web UI for offboardings, until the suite ends. Messages go to the channel `log`. */
export function useOffboarding() {
  const world = new Offboarding();
  let site: PageInBrowser;
  beforeAll(async () => {
    await world.open({ config: { approvals: { notify: ['log'] } } });
    await world.startWorker();
    site = await startPageInBrowser(['ana', 'ben', 'fay'], { running: world.mandate });
    await site.restart({ operators: [{ id: 'gus' }] });
  });
  afterAll(async () => {
    await site?.stop();
    await world.close();
  });
  return {
    world,
    signIn: (person: string, screen: BrowserContextOptions, path?: string) => site.signIn(person, screen, path),
    /** Adds someone whose inbox has no requests of other tests. */
    addApprover: async () => {
      const id = `lea-${randomUUID().slice(0, 4)}`;
      const person = { id, kind: 'person' as const, groups: [], email: null };
      await world.mandate.store.principals.add(person, { by: 'root', time: new Date().toISOString() });
      return { id, approval: { approvers: [{ id }] } };
    },
  };
}

/** Checks that a page is accessible, fits its screen and has nothing that only an engineer needs. */
export async function expectReadable(page: Page): Promise<void> {
  expect(await findPageFaults(page)).toEqual([]);
  expect(await findJargon(page)).toEqual([]);
  expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
}

export const readMain = async (page: Page) => (await page.locator('main').innerText()).replaceAll(/\s+/g, ' ');
