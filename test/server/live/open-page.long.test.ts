import { randomUUID } from 'node:crypto';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { createMandate, type Mandate } from '../../../src/client.ts';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { aRequest } from '../../support/ask.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startCutProxy } from '../../support/cut-proxy.ts';
import { aDispatch, requestOf, startDispatch } from '../../support/dispatches.ts';
import { expectEqualsReloaded } from '../../support/live-page.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';

describe.skipIf(inject('chromium') === '')('an open page', () => {
  let site: PageInBrowser;
  let mandate: Mandate;
  let receiver: Receiver;
  beforeAll(async () => {
    receiver = await startReceiver();
    site = await startPageInBrowser(['ana', 'ben', 'gus'], { env: receiver.env });
    mandate = createMandate(site.mandate.client);
  });
  afterAll(async () => {
    await site?.stop();
    await receiver?.close();
  });

  /** Adds someone with an empty inbox, and returns a function that asks them and ben. */
  async function addApprover() {
    const id = `lea-${randomUUID().slice(0, 4)}`;
    const person = { id, kind: 'person' as const, groups: [], email: null };
    await site.mandate.store.principals.add(person, { by: 'root', time: new Date().toISOString() });
    const ask = async (title: string, more: Partial<ApprovalRequestInput> = {}): Promise<string> => {
      const action = { kind: title.toLowerCase(), target: {}, payload: { text: 'Ship it on Monday.' } };
      const { requestId } = await mandate.ask(aRequest({ title, action, approvers: [{ id }, { id: 'ben' }], ...more }));
      await until('the request', () => site.mandate.store.requests.get(requestId));
      return requestId;
    };
    return { id, ask };
  }
  const row = (page: Page, name: string) => page.locator('main').getByRole('link', { name });
  const approveButton = (page: Page) => page.getByRole('button', { name: /^Approve/ });
  const waitForCount = (page: Page, count: number) =>
    page.locator(`nav[data-waiting="${count}"]`).waitFor({ state: 'attached' });

  describe('keeps', () => {
    it('a comment with its cursor, an open fold and a selection', async () => {
      const { id, ask } = await addApprover();
      const page = await site.signIn(id, DESK, `/requests/${await ask('First')}`);
      await page.locator('details.more > summary').last().click();
      await page.getByLabel('Comment').fill('Only time');
      for (const _ of 'time') await page.keyboard.press('ArrowLeft');

      await ask('Second');
      await row(page, 'Second').waitFor();
      await page.keyboard.type('this ');
      await page.getByText('Ship it on Monday.').first().selectText();
      await ask('Third');
      await row(page, 'Third').waitFor();

      expect(await page.getByLabel('Comment').inputValue()).toBe('Only this time');
      expect(await page.locator('details.more[open]').count()).toBe(1);
      expect(await page.evaluate('String(getSelection())')).toContain('Ship it on Monday.');
      await expectEqualsReloaded(page);
    });

    it("a comment on a request that a colleague has decided, but doesn't let it be sent", async () => {
      const { id, ask } = await addApprover();
      const request = await ask('Contested');
      const page = await site.signIn(id, PHONE, `/requests/${request}`);
      await page.getByLabel('Comment').fill('Ask legal first');

      await castVote(mandate, request, { by: 'ben', verdict: 'approve' });
      await page.locator('.bar-line', { hasText: 'Approved by ben' }).waitFor();

      expect(await page.getByLabel('Comment').inputValue()).toBe('Ask legal first');
      expect(await approveButton(page).isDisabled()).toBe(true);
      await page.getByLabel('Comment').clear();
      await expectEqualsReloaded(page);
    });

    it('the reason for ending a run that has ended meanwhile', async () => {
      const { runId } = await mandate.start(aRunRequest([aGate({ approvers: [{ id: 'ben' }] })]));
      const { requestId } = await until('the gate', async () => (await mandate.inbox({ run: runId }))[0]);
      const page = await site.signIn('ana', DESK, `/runs/${runId}`);
      await page.getByRole('button', { name: 'End run…' }).click();
      const reason = page.locator(':popover-open').getByRole('textbox');
      await reason.fill('The customer has called');

      await castVote(mandate, requestId, { by: 'ben', verdict: 'approve' });
      await page.getByText("This can't be sent any more").waitFor();

      expect(await reason.inputValue()).toBe('The customer has called');
      expect(await page.locator(':popover-open button:enabled:not([type=button])').count()).toBe(0);
      await page.keyboard.press('Escape');
      await expectEqualsReloaded(page);
    });

    it('the ticks of an open group, and adds no request to it', async () => {
      const { id, ask } = await addApprover();
      const askSimilar = (to: string) => ask('Note', { action: { kind: 'note', target: { to }, payload: {} } });
      const [decided] = [await askSimilar('Alder'), await askSimilar('Birch'), await askSimilar('Cedar')];
      const page = await site.signIn(id, DESK);
      await page.getByText('and 2 similar').click();
      await page.getByRole('checkbox', { name: /Birch/ }).uncheck();

      await castVote(mandate, decided, { by: 'ben', verdict: 'approve' });
      await page.getByRole('button', { name: 'Approve 1' }).waitFor();
      await askSimilar('Elm');
      await page.getByText('This page has changed.').waitFor();

      expect(await page.getByRole('checkbox', { name: /Birch/ }).isChecked()).toBe(false);
      expect(await page.getByRole('checkbox').count()).toBe(2);
      expect(await findPageFaults(page)).toEqual([]);
      await page.getByRole('link', { name: 'Show the changes' }).click();
      await page.getByRole('button', { name: 'Approve 2' }).waitFor();
    });

    it('the reason for rejecting a group, which can be sent until the group is gone', async () => {
      const { id, ask } = await addApprover();
      const askSimilar = (to: string) => ask('Note', { action: { kind: 'note', target: { to }, payload: {} } });
      const [first, second] = [await askSimilar('Alder'), await askSimilar('Birch'), await askSimilar('Cedar')];
      const page = await site.signIn(id, PHONE);
      await page.getByText('and 2 similar').click();
      await page.getByRole('button', { name: /^Reject 3/ }).click();
      const sheet = page.locator(':popover-open');
      await sheet.getByRole('textbox').fill('Duplicates');

      await castVote(mandate, first, { by: 'ben', verdict: 'approve' });
      await sheet.getByRole('button', { name: 'Reject 2' }).waitFor();
      expect(await page.getByText("This can't be sent any more").count()).toBe(0);

      await castVote(mandate, second, { by: 'ben', verdict: 'approve' });
      await page.getByText("This can't be sent any more").waitFor();
      expect(await sheet.getByRole('textbox').inputValue()).toBe('Duplicates');
      expect(await page.locator('.batch-form button:enabled:not([type=button])').count()).toBe(0);
    });

    it("the version that the viewer has seen after a colleague's edit, and locks it", async () => {
      const { id, ask } = await addApprover();
      const request = await ask('Edited', { editable: ['text'], rule: { quorum: 2 } });
      const page = await site.signIn(id, DESK, `/requests/${request}`);

      await castVote(mandate, request, { by: 'ben', verdict: 'approve', edits: { text: 'Ship it on Friday.' } });
      const link = page.getByRole('link', { name: 'Show the new version' });
      await link.waitFor();

      expect(await approveButton(page).isDisabled()).toBe(true);
      expect(await page.locator('.request-body').innerText()).not.toContain('Friday');
      await link.click();
      await page.locator('.request-body', { hasText: 'Friday' }).waitFor();
      expect(await approveButton(page).isEnabled()).toBe(true);
    });

    it('a confirmation, and locks it when its request is decided', async () => {
      const request = await requestOf(await startDispatch(site.mandate.client, aDispatch(`${receiver.url}/ok`)));
      const page = await site.signIn('ana', PHONE, `/requests/${request}`);
      await approveButton(page).click();
      await page.getByLabel(/^To approve, type/).fill('hook');

      await castVote(mandate, request, { by: 'ana', verdict: 'reject', reason: 'On another device' });
      await page.getByRole('link', { name: 'Show the request' }).waitFor();

      expect(await approveButton(page).isDisabled()).toBe(true);
      expect(await page.getByLabel(/^To approve, type/).inputValue()).toBe('hook');
    });

    it("a confirmation, and locks it when a colleague's approval makes it the last one", async () => {
      const { id, ask } = await addApprover();
      const request = await ask('Final', { irreversible: true, rule: { quorum: 2 } });
      const page = await site.signIn(id, PHONE, `/requests/${request}`);
      await approveButton(page).click();
      await page.getByLabel(/^To approve, type/).fill('approve');

      await castVote(mandate, request, { by: 'ben', verdict: 'approve' });
      await page.getByText('Someone else has voted meanwhile.').waitFor();

      expect(await approveButton(page).isDisabled()).toBe(true);
      await page.getByRole('link', { name: 'Show the request' }).click();
      await approveButton(page).click();
      await page.getByText('Once you approve').waitFor();
    });

    it('the result of a verification, without starting another', async () => {
      const { id, ask } = await addApprover();
      const page = await site.signIn(id, DESK, '/ledger/verify');
      await page.getByText('No changes found').waitFor();
      const result = await page.getByRole('status').innerText();

      await ask('Later');
      await waitForCount(page, 1);

      expect(await page.getByRole('status').innerText()).toBe(result);
    });
  });

  describe('under a finger', () => {
    it("doesn't change during a press", async () => {
      const { id, ask } = await addApprover();
      const pressed = await ask('Pressed');
      const page = await site.signIn(id, DESK);
      await row(page, 'Pressed').hover();
      await ask('Urgent', { timeoutSeconds: 600 }).then(() => row(page, 'Urgent').waitFor());
      await row(page, 'Pressed').hover();
      await page.mouse.down();

      await ask('Sooner', { timeoutSeconds: 300 });
      await page.waitForResponse(async (answer) => answer.url() === page.url() && /Sooner/.test(await answer.text()));
      await page.mouse.up();

      await page.waitForURL('**/requests/*');
      expect(page.url()).toBe(`${site.url}/requests/${pressed}`);
    });

    it('takes no tap on a row that has just moved there', async () => {
      const { id, ask } = await addApprover();
      await ask('Meant', { timeoutSeconds: 600 });
      const page = await site.signIn(id, PHONE);
      const { x, y } = (await row(page, 'Meant').boundingBox())!;
      const readTarget = `document.elementFromPoint(${x + 4}, ${y + 4}).closest('a')?.innerText ?? 'nothing'`;
      await page.evaluate(`document.addEventListener('page-updated', () => setTimeout(() => {
        if (document.body.innerText.includes('Sooner')) window.target ??= ${readTarget};
      }))`);

      await ask('Sooner', { timeoutSeconds: 300 });

      expect(await until('the update', () => page.evaluate('window.target'))).toBe('nothing');
      await expect.poll(() => page.evaluate(readTarget), { timeout: 60_000 }).toContain('Sooner');
    });
  });

  describe('catches up', () => {
    it('with a change that has no ledger entry', async () => {
      const { store } = site.mandate;
      await issueAgentKey(store, 'ana-laptop');
      const save = (agoMs: number) =>
        store.laptops.save({
          agent: 'ana-laptop',
          seenAt: new Date(Date.now() - agoMs).toISOString(),
          rulesVersion: '',
        });
      await save(4 * 24 * 3_600_000);
      const page = await site.signIn('ana', DESK, '/laptops');
      await page.waitForResponse(page.url());
      const [before, head] = [await page.locator('main').innerText(), await store.ledger.getLastEntry()];

      await save(0);
      await expectEqualsReloaded(page);

      expect(await page.locator('main').innerText()).not.toBe(before);
      expect(await store.ledger.getLastEntry()).toEqual(head);
    });

    it('after a lost connection, which it mentions meanwhile', async () => {
      const { id, ask } = await addApprover();
      const page = await site.signIn(id, PHONE);
      const notice = page.getByText('this page may be out of date');
      const outage = notice.waitFor().then(() => ask('Meanwhile'));

      await site.restart({}, outage);

      await expectEqualsReloaded(page);
      expect(await row(page, 'Meanwhile').count()).toBe(1);
    });

    it('after a sleep that has left its stream open and dead', async () => {
      const { id, ask } = await addApprover();
      const proxy = await startCutProxy(new URL(site.url).host);
      onTestFinished(() => proxy.close());
      const page = await site.signIn(id, DESK);
      await Promise.all([page.waitForResponse('**/events'), page.goto(`http://${proxy.address}/inbox`)]);
      proxy.mute();
      await ask('Overnight');

      await Promise.all([
        page.waitForRequest('**/events', { timeout: 15_000 }),
        page.clock.setSystemTime(Date.now() + 8 * 3_600_000),
      ]);

      await row(page, 'Overnight').waitFor();
      expect(await page.title()).toBe('(1) Inbox · Mandate');
    });

    it('with the end of its session, and keeps what was typed', async () => {
      const { id, ask } = await addApprover();
      const page = await site.signIn(id, DESK, `/requests/${await ask('Slow')}`);
      await page.getByLabel('Comment').fill('Still thinking');

      await page.context().clearCookies();

      await page.getByText('You were signed out').waitFor();
      expect(await page.getByLabel('Comment').inputValue()).toBe('Still thinking');
    });
  });
});
