import { mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { PageSettings } from '../../../src/config/page.ts';
import { findFreePorts } from '../../../src/dev/temporal-server.ts';
import { NGINX, runNginx, startNginx } from '../../start/support/nginx.ts';
import { aRequest } from '../../support/ask.ts';
import { reportNotRun } from '../../support/not-run.ts';
import { startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { PLAIN_HOST, RESOLVE_PLAIN_HOST, workInTwentyTabs } from './tabs.ts';

if (NGINX === undefined) reportNotRun('the tests of many tabs behind nginx: .ci/install nginx');

async function startWithDefaults(folder: string, port: number, upstream: string) {
  const stop = await runNginx(
    folder,
    `server { listen 127.0.0.1:${port}; location / { proxy_pass http://${upstream}; } }`,
  );
  return { url: `http://${PLAIN_HOST}:${port}`, stop };
}

describe.skipIf(NGINX === undefined || inject('chromium') === '')('twenty open tabs behind nginx', () => {
  let site: PageInBrowser;
  beforeAll(async () => {
    site = await startPageInBrowser(['ana', 'ben'], { roles: ['worker'], browserArguments: RESOLVE_PLAIN_HOST });
  });
  afterAll(() => site?.stop());

  it.each([
    { settings: "the manual's configuration", start: startNginx, person: 'ana' },
    { settings: 'its defaults', start: startWithDefaults, person: 'ben' },
  ])('work with $settings, also after a restart of the server', async ({ start, person }) => {
    const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-nginx-'));
    const [port = 0] = await findFreePorts(1);
    const nginx = await start(folder, port, new URL(site.url).host);
    onTestFinished(async () => {
      await nginx.stop();
      await rm(folder, { recursive: true, force: true });
    });
    const page = PageSettings.parse({ url: nginx.url });
    await site.restart({ page });

    const tab = await workInTwentyTabs(site, nginx.url, person);
    const refused = tab.waitForResponse((answer) => answer.url().endsWith('/events') && answer.status() === 502);
    await site.restart({ page }, refused);
    await createMandate(site.mandate.client).ask(
      aRequest({ title: 'After the restart', requester: 'fay', approvers: [{ id: person }] }),
    );

    await tab.getByRole('link', { name: 'After the restart' }).waitFor();
    expect(await tab.title()).toBe('(2) Inbox · Mandate');
  });
});
