import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { followPage } from '../package/tutorial.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

it('installs mandate-tools from its tarball outside the checkout, and does what the tutorial shows', async () => {
  await built();

  const steps = await followPage(join(ROOT, 'docs', 'start', 'temporal.md'), join(ROOT, 'bin', 'mandate.js'));

  expect(steps).toBeGreaterThan(0);
});
