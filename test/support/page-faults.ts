import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** Returns the accessibility faults of the shown page, each with its first element. */
export async function findPageFaults(page: Page): Promise<readonly string[]> {
  await page.waitForLoadState();
  await page.evaluate('document.fonts.ready.then(() => undefined)');
  // Buttons are pale while the page appears.
  await page.evaluate('document.getAnimations().forEach((each) => each.finish())');
  // Evaluated by the browser's tools, since the page's policy blocks other scripts.
  return page.evaluate(`(() => { ${AXE}; return axe.run().then(({ violations }) =>
    violations.map(({ id, nodes }) => id + ': ' + nodes[0].html)); })()`);
}
