import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createMandate, type Mandate } from '../../../src/client.ts';
import type { ApprovalRequestInput, InboxItem } from '../../../src/contract/approval/request.ts';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { aRequest } from '../../support/ask.ts';
import { castVote } from '../../support/cast-vote.ts';
import { OVERLAPS } from '../../support/overlaps.ts';
import { DESK, PHONE, startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';
import { findPageFaults } from '../../support/page-faults.ts';
import { until } from '../../support/until.ts';
import { selectRepetitions } from '../../support/repetitions.ts';

const LOOKS: readonly (readonly [width: string, look: BrowserContextOptions])[] = [
  ['390 pixels', PHONE],
  ['1280 pixels', DESK],
];

describe.skipIf(inject('chromium') === '')('deciding in a browser', () => {
  let world: PageInBrowser;
  let mandate: Mandate;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana', 'ben', 'gus'], { roles: ['worker'] });
    mandate = createMandate(world.mandate.client);
  });
  afterAll(() => world?.stop());

  /** Creates a person with an empty inbox. */
  let people = 0;
  const newPerson = async (): Promise<string> => {
    const id = `person-${(people += 1)}`;
    const person = { id, kind: 'person' as const, groups: [], email: null };
    await world.mandate.store.principals.add(person, { by: 'root', time: new Date().toISOString() });
    return id;
  };
  const ask = async (person: string, request: Partial<ApprovalRequestInput> = {}): Promise<string> => {
    const { requestId } = await mandate.ask(aRequest({ approvers: [{ id: person }, { id: 'ben' }], ...request }));
    await until('the request', () => world.mandate.store.requests.get(requestId));
    return requestId;
  };
  const requestOf = (id: string): Promise<InboxItem> => mandate.request(id);
  const show = (id: string, person: string, look: BrowserContextOptions): Promise<Page> =>
    world.signIn(person, look, `/requests/${id}`);
  const approve = (page: Page): Promise<void> => page.getByRole('button', { name: /^Approve/ }).click();

  it('takes the text that is typed after a click on Reject as the reason', async () => {
    const ana = await newPerson();
    const id = await ask(ana, { approvers: [{ id: ana }] });
    const page = await show(id, ana, DESK);

    await page.getByRole('button', { name: /^Reject…/ }).click();
    await page.keyboard.type('Get a second quote');
    await page.getByRole('button', { name: 'Reject', exact: true }).click();
    await page.waitForURL('**/inbox?**');

    expect((await requestOf(id)).votes).toMatchObject([{ verdict: 'reject', reason: 'Get a second quote' }]);
  });

  it('sends no form for a typed sentence, wherever the focus is', async () => {
    const ana = await newPerson();
    const page = await show(await ask(ana, anAgentCall({ approvers: [{ id: ana }] })), ana, DESK);
    await page.evaluate(
      "window.sent = 0; addEventListener('submit', (event) => { sent += 1; event.preventDefault(); event.stopPropagation(); }, true)",
    );
    const focusInDialog = async (selector: string) => {
      await page.keyboard.press('r');
      await page.locator(selector).first().focus();
    };
    const places = {
      page: () => page.evaluate('document.activeElement.blur()'),
      Approve: () => page.getByRole('button', { name: /^Approve/ }).focus(),
      option: () => page.getByRole('checkbox').focus(),
      dialog: () => focusInDialog('#reject'),
      'common reason': () => focusInDialog('#reject [name=quick]'),
    };

    for (const [place, focus] of Object.entries(places)) {
      for (const sentence of ['Get a quote\n', 'a bit much\n', 'ask Lea\n']) {
        await focus();
        await page.keyboard.type(sentence);
        await page.keyboard.press('Escape');
        expect(await page.evaluate('sent'), `${sentence} at ${place}`).toBe(0);
      }
    }
    await places.dialog();
    await page.keyboard.type('a\n');
    await page.keyboard.press('Escape');
    expect(await page.evaluate('sent')).toBe(0);
    expect(await page.getByRole('checkbox').isChecked()).toBe(false);

    for (const key of ['a', 'Enter', 'Shift+Tab', 'Tab', 'Space']) await page.keyboard.press(key);
    expect(await page.evaluate('sent')).toBe(2);
  });

  it('does not take the word "ja" for an approval of the next request', async () => {
    const ana = await newPerson();
    const first = await ask(ana, { title: 'First' });
    await ask(ana, { title: 'Second' });
    const page = await show(first, ana, DESK);
    const now = Date.now();
    await page.clock.setFixedTime(now);

    // The first request has none before it.
    await page.keyboard.type('kj');
    await page.getByRole('heading', { name: 'Second' }).waitFor();
    await page.waitForLoadState();
    await page.keyboard.press('a');
    expect(await page.locator('button:focus').count()).toBe(0);

    await page.clock.setFixedTime(now + 5_000);
    for (const key of ['Escape', 'a']) await page.keyboard.press(key);
    expect(await page.locator('button:focus').count()).toBe(1);
    await page.keyboard.press('Backspace');
    expect(await page.locator('button:focus').count()).toBe(0);
  });

  it('rejects a batch with the typed reason, also after Enter on one of its boxes', async () => {
    const ana = await newPerson();
    const ids: string[] = [];
    for (const text of ['One', 'Two', 'Three'])
      ids.push(await ask(ana, { action: { kind: 'note', target: { to: 'everybody' }, payload: { text } } }));
    const page = await world.signIn(ana);
    await page.locator('.batch > summary').click();

    await page.getByRole('checkbox').first().press('Enter');
    await page.getByRole('button', { name: /^Reject/ }).click();
    await page.keyboard.type('Get a second quote');
    await page
      .locator(':popover-open')
      .getByRole('button', { name: /^Reject/ })
      .click();
    await page.waitForURL('**/inbox?**');

    for (const id of ids) expect((await requestOf(id)).votes).toMatchObject([{ reason: 'Get a second quote' }]);
  });

  describe.each(LOOKS)('the layout at %s', (_, look) => {
    it('does not approve the next request with a second tap, or tick its options', async () => {
      const ana = await newPerson();
      const first = await ask(ana, { title: 'First' });
      const second = await ask(ana, anAgentCall({ title: 'Second', approvers: [{ id: ana }] }));
      const page = await show(first, ana, look);
      const button = page.getByRole('button', { name: /^Approve/ });
      await button.hover();
      const box = (await button.boundingBox())!;
      const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
      // The moment after the page appears lasts until the test has tapped, however slow the machine is.
      await page.addInitScript(
        "document.adoptedStyleSheets = [new CSSStyleSheet()]; document.adoptedStyleSheets[0].replaceSync('* { animation-duration: 3600s !important }')",
      );

      await page.mouse.click(x, y);
      await page.getByRole('heading', { name: 'Second' }).waitFor();
      await page.waitForLoadState();
      await page.mouse.click(x, y);
      const option = page.getByRole('checkbox', { name: /rest of this session/ });
      const ticks = [await option.isChecked()];
      await option.click({ force: true });
      ticks.push(await option.isChecked());
      await page.evaluate('document.getAnimations().forEach((each) => each.finish())');
      await page.getByText('You approved').waitFor();

      expect((await requestOf(first)).votes).toHaveLength(1);
      expect((await requestOf(second)).votes).toEqual([]);
      expect(ticks).toEqual([false, false]);
      await approve(page);
      await page.getByLabel('To approve, type approve').waitFor();
    });

    it('keeps the buttons on the screen under a long address', async () => {
      const ana = await newPerson();
      const title = `Send a web hook to https://example.org/${'hooks'.repeat(30)}`;
      const page = await show(await ask(ana, { title }), ana, look);

      const box = (await page.getByRole('button', { name: /^Approve/ }).boundingBox())!;

      expect(box.x + box.width).toBeLessThanOrEqual(look.viewport?.width ?? 0);
      expect(box.y + box.height).toBeLessThanOrEqual(look.viewport?.height ?? 0);
    });

    it('shows the paragraphs of a mail, folds a long one, and lists objects in a table', async () => {
      const ana = await newPerson();
      const payload = {
        body: 'One.\n\nTwo.\n\nThree.',
        terms: Array.from({ length: 160 }, (_line, index) => `Rule ${index + 1}`).join('\n'),
        orders: Array.from({ length: 240 }, (_order, index) => ({ order: `A-${index + 1}`, amount: index })),
      };
      const page = await show(await ask(ana, { action: { kind: 'mail', target: {}, payload } }), ana, look);
      const main = page.locator('.request-body section').first();

      expect(await main.innerText()).toContain('One.\n\nTwo.\n\nThree.');
      expect(await main.locator('tbody tr:visible').count()).toBe(10);
      await main.getByText('Show all 240').click();
      expect(await main.locator('tbody tr:visible').count()).toBe(240);
      const folded = (await main.locator('.fold-text').boundingBox())!.height;
      await main.getByText('Show all 160 lines').click();
      expect((await main.locator('.fold-text').boundingBox())!.height).toBeGreaterThan(folded * 2);
    });

    it('opens the next request of the list, and decides several with one press', async () => {
      const ana = await newPerson();
      const refund = (order: number) => ({
        title: `Refund ${order}`,
        action: { kind: 'refund', target: { order }, payload: { amount: `${order}.50`, currency: 'EUR' } },
        priority: 'P0' as const,
      });
      const ids: string[] = [];
      // Sorted by their deadlines.
      for (const order of [1, 2, 3, 4]) {
        ids.push(await ask(ana, { ...refund(order), timeoutSeconds: 10_000 + order * 60 }));
      }
      const page = await show(ids[1] ?? '', ana, look);

      await approve(page);
      await page.getByRole('heading', { name: 'Refund 3' }).waitFor();
      await page.goto(`${world.url}/inbox`);
      await page.getByText('and 2 similar').click();
      await page.getByText('Total 9.50 EUR').waitFor();
      await page.getByRole('checkbox', { name: 'Refund 3' }).uncheck();
      await page.getByText('Total 6.00 EUR').waitFor();
      await page.getByRole('button', { name: 'Approve 2' }).click();
      await page.getByText('You approved 2 requests.').waitFor();

      expect(await page.locator('.tabs .count').first().innerText()).toBe('1');
      // A reload sends no form again.
      await page.reload();
      expect((await requestOf(ids[2] ?? '')).status).toBe('pending');
    });

    it('keeps enlarged text apart, and has no accessibility fault', async () => {
      const ana = await newPerson();
      const payload = { body: 'Hello Zoe,\n\nsee you.', orders: [{ order: 1 }, { order: 2 }] };
      const action = { kind: 'mail', target: { to: 'zoe@example.org' }, payload };
      const id = await ask(ana, { action, editable: ['body'], rule: { quorum: 2 }, priority: 'P0' });
      const call = await ask(ana, anAgentCall({ approvers: [{ id: ana }] }));
      const page = await world.signIn(ana, look);
      for (const path of ['/inbox', `/requests/${id}`, `/requests/${call}`, '/inbox?tab=decided', '/stop', '/me']) {
        await page.goto(`${world.url}${path}`);
        const faults = await findPageFaults(page);
        await page.evaluate("document.documentElement.style.fontSize = '200%'");

        expect(path).toEqual(path);
        expect(faults).toEqual([]);
        expect(await page.evaluate(OVERLAPS)).toEqual([]);
      }
    });
  });

  describe.each(selectRepetitions(LOOKS))('at %s', (_, look) => {
    it('approves the text on the screen, with the changes marked, or undone', async () => {
      const ana = await newPerson();
      const action = { kind: 'mail', target: { to: 'zoe@example.org' }, payload: { body: 'Hello Zoe,\n\nsee you.' } };
      const [id, other] = [
        await ask(ana, { title: 'Mail', action, editable: ['body'] }),
        await ask(ana, { title: 'Same mail', action, editable: ['body'] }),
      ];
      const page = await show(id, ana, look);
      const edit = async (text: string): Promise<void> => {
        await page.getByText('Edit', { exact: true }).click();
        await page.getByRole('textbox', { name: 'body' }).fill(text);
      };

      await edit('Dear Zoe,\n\nsee you.');
      await page.getByText('Approves your version (1 change)').waitFor();
      expect(await page.locator('.marks ins').allTextContents()).toEqual(['Dear']);
      await approve(page);
      await page.getByRole('heading', { name: 'Same mail' }).waitFor();
      await edit('Something else');
      await page.getByRole('button', { name: 'Undo changes' }).click();
      await page.getByText('Approves this as shown').waitFor();
      await approve(page);
      await page.waitForURL('**/inbox?**');

      expect((await requestOf(id)).action.payload).toEqual({ body: 'Dear Zoe,\n\nsee you.' });
      expect(await requestOf(other)).toMatchObject({ status: 'approved', action });
    });

    it('allows a call of a coding agent for its session, and says so above the buttons', async () => {
      const ana = await newPerson();
      const id = await ask(ana, anAgentCall({ approvers: [{ id: ana }] }));
      const page = await show(id, ana, look);
      await page.getByText('Allows this call once').waitFor();

      await page.getByRole('checkbox', { name: /rest of this session/ }).check();
      await page.getByText('Allows this call until the session ends').waitFor();
      // The keys also work while the option has the focus.
      await page.keyboard.press('a');
      await page.keyboard.press('Enter');
      await page.getByLabel('To approve, type approve').fill('approve');
      await approve(page);
      await page.waitForURL('**/inbox?**');
      await page.reload();

      expect(await requestOf(id)).toMatchObject({
        status: 'approved',
        action: { payload: { allowed_for: 'claude/3f2a1b9c-7d4e' } },
      });
    });

    it('rejects with the comment and a common reason', async () => {
      const ana = await newPerson();
      const id = await ask(ana);
      const page = await show(id, ana, look);

      await page.getByLabel('Comment (optional)').fill('wait for the audit');
      await page.getByRole('button', { name: 'Reject…' }).click();
      await page.getByRole('button', { name: 'Not needed' }).click();
      await page.waitForURL('**/inbox?**');

      expect((await requestOf(id)).votes).toMatchObject([{ reason: 'Not needed: wait for the audit' }]);
    });

    it('keeps changes and the comment when returning from the confirmation page', async () => {
      const ana = await newPerson();
      const page = await show(await ask(ana, { irreversible: true, editable: ['text'] }), ana, look);
      await page.getByText('Edit', { exact: true }).click();
      await page.getByRole('textbox', { name: 'text' }).fill('Ship it on Friday.');
      await page.getByLabel('Comment (optional)').fill('after the audit');
      await approve(page);

      await page.getByRole('link', { name: 'Back', exact: true }).click();

      await page.getByText('Approves your version (1 change)').waitFor();
      expect(await page.getByRole('textbox', { name: 'text' }).inputValue()).toBe('Ship it on Friday.');
      expect(await page.getByLabel('Comment (optional)').inputValue()).toBe('after the audit');
    });

    it('shows the request after going back from an approval that was confirmed', async () => {
      const ana = await newPerson();
      const id = await ask(ana, { irreversible: true });
      const page = await show(id, ana, look);
      await approve(page);
      await page.getByLabel('To approve, type approve').fill('approve');
      await approve(page);
      await page.waitForURL('**/inbox?**');

      await page.goBack();

      await page.getByText(/^Approved by /).waitFor();
      expect(page.url()).toBe(`${world.url}/requests/${id}`);
    });

    it('shows the buttons again after the first step of a new start', async () => {
      const ana = await newPerson();
      const id = await ask(ana);
      const page = await world.signIn('gus', look, '/stop');
      await page.getByRole('button', { name: 'Stop everything now' }).click();
      const hers = await show(id, ana, look);
      await hers.getByText('You can decide once an operator allows it again').waitFor();

      await page.getByRole('button', { name: 'Reopen approvals' }).click();
      await page.getByRole('button', { name: 'Execute approved actions' }).waitFor();
      await hers.reload();
      await approve(hers);
      await hers.waitForURL('**/inbox?**');
      for (const step of ['Execute approved actions', 'Continue runs']) {
        await page.getByRole('button', { name: step }).click();
      }
      await page.getByRole('heading', { name: 'Stop everything' }).waitFor();

      expect((await requestOf(id)).status).toBe('approved');
    });

    it('opens a request from a link in webmail without a new sign-in', async () => {
      const ana = await newPerson();
      const id = await ask(ana, { title: 'From a mail' });
      const webmail = createServer((_request, response) => {
        response.setHeader('content-type', 'text/html');
        response.end(`<a href="${world.url}/requests/${id}">Decide</a>`);
      });
      await new Promise<void>((resolve) => void webmail.listen(0, '127.0.0.1', resolve));
      const page = await world.signIn(ana, look);

      // Another site than 127.0.0.1.
      await page.goto(`http://localhost:${(webmail.address() as AddressInfo).port}/`);
      await page.getByRole('link', { name: 'Decide' }).click();

      await page.getByRole('heading', { name: 'From a mail' }).waitFor();
      expect(page.url()).toBe(`${world.url}/requests/${id}`);
      webmail.close();
    });

    it('removes the buttons when a colleague decides, and says who did', async () => {
      const ana = await newPerson();
      const id = await ask(ana);
      const page = await show(id, ana, look);
      const button = page.getByRole('button', { name: /^Approve/ });
      expect(await button.isEnabled()).toBe(true);

      await castVote(mandate, id, { by: 'ben', verdict: 'approve' });

      await page.getByText(/^Approved by ben at (\w+ )?\d\d:\d\d\.$/).waitFor();
      expect(await button.count()).toBe(0);
    });

    it('removes the buttons at the deadline', async () => {
      const ana = await newPerson();
      const id = await ask(ana, { timeoutSeconds: 20 });
      const page = await show(id, ana, look);

      await page.getByText('no decision before the deadline').first().waitFor();

      // A slow machine shows the page after the deadline, without buttons.
      expect(await page.locator('#decide button:enabled').count()).toBe(0);
    });

    it('finds decided requests by their text and result', async () => {
      const ana = await newPerson();
      const tag = `${ana} ${look.viewport?.width}`;
      const [yes, no] = [await ask(ana, { title: `Paint ${tag}` }), await ask(ana, { title: `Sell ${tag}` })];
      await castVote(mandate, yes, { by: ana, verdict: 'approve' });
      await castVote(mandate, no, { by: ana, verdict: 'reject', reason: 'too cheap' });
      const page = await world.signIn(ana, look, '/inbox?tab=decided');

      await page.getByRole('searchbox').fill(tag);
      await page.keyboard.press('Enter');
      await page.waitForURL(/[?&]q=person/);
      await page.getByRole('link', { name: `Paint ${tag}` }).waitFor();
      await page.locator('.menu > summary', { hasText: 'Result' }).click();
      await page.getByRole('link', { name: 'Rejected' }).click();
      await page.waitForURL(/only=rejected/);
      await page.getByText('too cheap').waitFor();

      expect(await page.getByRole('link', { name: tag }).allTextContents()).toEqual([`Sell ${tag}`]);
    });
  });

  it('does not copy the comment to another request for the same action', async () => {
    const ana = await newPerson();
    const [first] = [await ask(ana, { irreversible: true }), await ask(ana, { irreversible: true, title: 'Again' })];
    const page = await show(first, ana, PHONE);

    await page.getByLabel('Comment (optional)').fill('Only this time');
    await approve(page);
    await page.getByLabel('To approve, type approve').fill('approve');
    await approve(page);
    await page.getByRole('heading', { name: 'Again' }).waitFor();
    await page.waitForLoadState();

    expect(await page.getByLabel('Comment (optional)').inputValue()).toBe('');
  });

  it('shows all reasons for a rejection on a phone on its side', async () => {
    const ana = await newPerson();
    const page = await show(await ask(ana), ana, { viewport: { width: 844, height: 390 } });

    await page.getByRole('button', { name: 'Reject…' }).click();
    const sheet = (await page.locator('#reject').boundingBox())!;

    expect(sheet.y).toBeGreaterThanOrEqual(0);
    expect(sheet.y + sheet.height).toBeLessThanOrEqual(390);
  });

  it('brings the buttons back after a global stop', async () => {
    const ana = await newPerson();
    const id = await ask(ana);
    const page = await show(id, ana, PHONE);
    const order = (its: 'stop' | 'start') => mandate.orderAll({ order: its, by: 'ben', reason: 'a drill' });

    await order('stop');
    await page.getByText('You can decide once an operator allows it again').waitFor();
    expect(await page.getByRole('button', { name: /^Approve/ }).count()).toBe(0);
    for (let step = 1; step <= 3; step += 1) await order('start');
    await approve(page);
    await page.waitForURL('**/inbox?**');

    expect((await requestOf(id)).status).toBe('approved');
  });

  it('leaves room for values beside long names and in nested objects on a phone', async () => {
    const ana = await newPerson();
    const container = { imagePullPolicy: 'Always', image: 'registry.example.org/shop/web:4.2.0' };
    const payload = {
      DATABASE_CONNECTION_POOL_MAXIMUM_IDLE_SECONDS: '30 seconds',
      spec: { template: { spec: { container } } },
    };
    const page = await show(await ask(ana, { action: { kind: 'deploy', target: {}, payload } }), ana, PHONE);

    const widths = await Promise.all(
      ['30 seconds', container.image].map(async (text) => {
        const value = page.locator('.request-body').getByText(text, { exact: true });
        return (await value.first().boundingBox())!.width;
      }),
    );

    expect(Math.min(...widths)).toBeGreaterThan(100);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
  });
});
