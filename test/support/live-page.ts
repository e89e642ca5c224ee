import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { expect } from 'vitest';

// A change without a ledger entry can take a minute to appear on a busy machine.
const PATIENCE_MS = 90_000;

/** Lists the title, and each element and text of the page, including hidden ones. Random IDs of forms are left out. */
const OUTLINE = `(() => {
  const NAMES = ['id', 'class', 'href', 'action', 'formaction', 'name', 'value', 'checked', 'disabled', 'hidden', 'aria-current'];
  const RANDOM = 'input[type=hidden]:is([name=decision], [name=run], [name=shownAt])';
  const outline = (node, indent) => {
    if (node.nodeType === Node.TEXT_NODE) return node.data.trim() === '' ? [] : [indent + node.data.trim()];
    if (node.nodeType !== Node.ELEMENT_NODE || node.matches(RANDOM + ', symbol')) return [];
    const read = (name) => (name === 'class' ? [...node.classList].sort().join(' ') : node.getAttribute(name));
    const attributes = NAMES.filter((name) => (name === 'class' ? node.classList.length > 0 : node.hasAttribute(name)));
    const line = indent + '<' + [node.localName, ...attributes.map((name) => name + '=' + read(name))].join(' ') + '>';
    return [line, ...[...node.childNodes].flatMap((child) => outline(child, indent + ' '))];
  };
  return [document.title, ...outline(document.body, '')].join('\\n');
})()`;

/**
 * Waits until each open page equals a newly loaded copy, and otherwise fails with the difference. The pages must belong
 * to one person. They aren't touched, and the copies are loaded in a separate browser context.
 */
export async function expectEqualsReloaded(...pages: readonly [Page, ...Page[]]): Promise<void> {
  const context = pages[0].context();
  const other = await context.browser()!.newContext({
    storageState: { cookies: await context.cookies(), origins: [] },
    timezoneId: await pages[0].evaluate<string>('Intl.DateTimeFormat().resolvedOptions().timeZone'),
    ignoreHTTPSErrors: true,
  });
  try {
    const copy = await other.newPage();
    copy.setDefaultTimeout(PATIENCE_MS);
    for (const page of pages) await compareWithCopy(page, copy);
  } finally {
    await other.close();
  }
}

async function compareWithCopy(page: Page, copy: Page): Promise<void> {
  const giveUpAt = Date.now() + PATIENCE_MS;
  for (;;) {
    await copy.goto(page.url().split('#')[0] ?? '');
    const reloaded = await readOutline(copy);
    let open: string | undefined;
    // Looking at the open page costs less than loading another copy.
    for (let look = 0; look < 12; look += 1) {
      open = await readOutline(page);
      if (open !== undefined && open === reloaded) return;
      await sleep(250);
    }
    if (Date.now() > giveUpAt) return expect(`${page.url()}\n${open}`).toBe(`${page.url()}\n${reloaded}`);
  }
}

/** Returns undefined during a navigation. Seconds and the moment of rendering differ between any two copies. */
async function readOutline(page: Page): Promise<string | undefined> {
  const outline = await page.evaluate<string>(OUTLINE).catch(() => undefined);
  return outline?.replaceAll(/\b\d+(?:\.\d)? s\b/g, 'N s').replaceAll(/=\d{4}-\d\d-\d\dT[\d%A:.]+Z/g, '=TIME');
}
