import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { aDispatch, requestOf, startDispatch } from '../../support/dispatches.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

describe.skipIf(inject('chromium') === '')('the notice after an approval', () => {
  let world: PageInBrowser;
  let receiver: Receiver;
  beforeAll(async () => {
    receiver = await startReceiver();
    world = await startPageInBrowser(['ana'], { env: receiver.env });
  });
  afterAll(async () => {
    receiver?.release();
    await world?.stop();
    await receiver?.close();
  });

  it('follows the action from its start to its end, on each open page', async () => {
    const handle = await startDispatch(world.mandate.client, aDispatch(`${receiver.url}/hold`));
    const id = await requestOf(handle);
    // Both sign in first, because the time limit of the action starts with its approval.
    const [phone, desk] = [await world.signIn('ana', PHONE), await world.signIn('ana', DESK)];
    await phone.goto(`${world.url}/requests/${id}`);
    await phone.getByRole('button', { name: /^Approve/ }).click();
    const word = phone.getByLabel(/^To approve, type/);
    await word.fill((await word.getAttribute('title'))?.replace('Type exactly: ', '') ?? '');
    await phone.getByRole('button', { name: 'Approve' }).click();
    await phone.waitForURL('**/inbox?**');
    await desk.goto(phone.url());
    const notices = [phone, desk].map((page) => page.getByRole('status'));

    await Promise.all(notices.map((notice) => notice.getByText('Executing…').waitFor()));
    receiver.release();
    await Promise.all(notices.map((notice) => notice.getByText('Done').waitFor()));

    expect(receiver.count(id)).toBe(1);
  });
});
