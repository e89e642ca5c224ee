import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { ApprovalRequestInput } from '../../../src/contract/approval/request.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { CallWorld } from '../../support/call-world.ts';
import { openSharedStore } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';
import { until } from '../../support/until.ts';

type Fields = Record<string, string>;

const [DOCK, CABLE, MOUSE] = ['Dock', 'Cable', 'Mouse'].map((item) => ({ item, quantity: 2 }));
const ORDER = { amount: '250.00', note: 'Thanks', to: ['ana@example.org'], lines: [DOCK!, CABLE!, MOUSE!] };

let shared: Awaited<ReturnType<typeof openSharedStore>>;
let world: PageWorld;
beforeAll(async () => {
  shared = await openSharedStore();
  world = new PageWorld(shared.store);
  await world.people('ana', 'ben', 'eve');
});
afterAll(() => shared.close());

function ask(payload: JsonObject = ORDER, terms: Partial<ApprovalRequestInput> = {}, kind = 'order'): Promise<string> {
  const approvers = ['ana', 'ben', 'eve'].map((id) => ({ id }));
  const action = { kind, target: {}, payload };
  return world.ask({ action, approvers, editable: Object.keys(payload), rule: { quorum: 3 }, ...terms });
}

/** Returns what a browser would send for the decision's form. */
function readFields(html: string): Fields {
  const [page = ''] = html.split('<form class="sheet');
  const hidden = page.matchAll(/<input type="hidden" name="([^"]+)" value="([^"]*)"/g);
  const texts = page.matchAll(/<textarea[^>]* name="(edit\.[^"]+)"[^>]*>\n([^<]*)</g);
  const removers = page.matchAll(/<input type="checkbox"[^>]* name="(edit\.[^"]+)"[^>]* value="([^"]*)" checked/g);
  const all = [...hidden, ...texts, ...removers];
  return Object.fromEntries(
    all.map(([, name, value = '']) => [
      name,
      value.replaceAll('&quot;', '"').replaceAll('&lt;', '<').replaceAll('&gt;', '>'),
    ]),
  );
}

async function open(id: string, person: string, site = world) {
  const cookie = await site.signIn(person);
  const path = `/requests/${id}`;
  let html = await (await site.get(path, cookie)).text();
  return {
    /** Presses a button on the page that the person has last got. */
    async press(typed: Fields = {}, suffix = '') {
      const answer = await site.send(path + suffix, { ...readFields(html), ...typed, verdict: 'approve' }, cookie);
      html = await answer.text();
      const [, overtaken = ''] = /<div class="overtaken-edits"><b>.*?<\/b>(.*?)<\/div>/s.exec(html) ?? [];
      return { status: answer.status, html, overtaken };
    },
  };
}

async function readPayload(id: string): Promise<JsonObject | undefined> {
  return (await world.store.requests.get(id))?.state.question?.approval.action.payload;
}

/** Ben edits the request while Ana has it open. She presses Approve, is refused, and presses it again. */
async function overtake(id: string, ofBen: Fields, ofAna: Fields) {
  const ana = await open(id, 'ana');
  expect((await (await open(id, 'ben')).press(ofBen)).status).toBe(303);
  const { status, overtaken } = await ana.press(ofAna);
  expect(status).toBe(409);
  expect((await ana.press()).status).toBe(303);
  return { overtaken, payload: await readPayload(id) };
}

describe('an edit that leaves its old value in another field', () => {
  const EMAIL = { subject: 'Your visit', text: 'See you on Tuesday.', html: '<p>See you on <b>Tuesday</b>.</p>' };
  const CORRECTED = { 'edit.text': 'See you on Friday.' };

  it('is only approved after a warning', async () => {
    const id = await ask(EMAIL);
    const ana = await open(id, 'ana');

    const { html } = await ana.press(CORRECTED);

    expect(await readPayload(id)).toEqual(EMAIL);
    expect(html).toContain('Html still has “See you on Tuesday.”, which you changed in Text.');
    expect(html).not.toMatch(/cannot be undone|name="confirmation"/);
    expect((await ana.press()).status).toBe(303);
    expect(await readPayload(id)).toEqual({ ...EMAIL, text: 'See you on Friday.' });
  });

  it('can be completed after the warning', async () => {
    const id = await ask(EMAIL);
    const ana = await open(id, 'ana');
    await ana.press(CORRECTED);
    await ana.press({}, '/preview');

    expect((await ana.press({ 'edit.html': '<p>See you on Friday.</p>' })).status).toBe(303);
    expect(await readPayload(id)).toMatchObject({ text: 'See you on Friday.', html: '<p>See you on Friday.</p>' });
  });
});

describe("a form from before a colleague's edit", () => {
  it.each<[Fields, JsonObject]>([
    [{ 'edit.amount': '200' }, { amount: '200.00' }],
    [{ 'edit.note': 'Sorry' }, { note: 'Sorry' }],
    [{ 'edit.to': 'ben@example.org' }, { to: ['ben@example.org'] }],
    [{ 'edit.lines.0': 'remove' }, { lines: [CABLE!, MOUSE!] }],
  ])('makes no edit of what the colleague has changed with %j', async (ofBen, changed) => {
    const id = await ask();

    expect(await overtake(id, ofBen, {})).toEqual({ overtaken: '', payload: { ...ORDER, ...changed } });
    expect((await world.votesOn(id)).map(({ by }) => by)).toEqual(['ben', 'ana']);
  });

  it("doesn't restore the old text of a plan", async () => {
    const id = await ask({ plan: 'Delete everything.' }, {}, 'plan');

    expect((await overtake(id, { 'edit.plan': 'Delete the drafts.' }, {})).payload).toEqual({
      plan: 'Delete the drafts.',
    });
  });

  it("doesn't restore the old amount of a tool call", async () => {
    const rules = `
approvers: [ana, ben]
ask:
  - { tool: refund, quorum: 2, editable: [amount, note], show: { Amount: { money: input.amount, currency: EUR, cents: true } } }
`;
    const calls = await CallWorld.start({ rules });
    onTestFinished(() => calls.stop());
    const site = new PageWorld(calls.mandate.store, { mandate: calls.client });
    await site.people('ana', 'ben');
    const input = { amount: 25_000, note: 'Thanks' };
    const { id = '' } = await calls.call({
      session: 's',
      attempt: crypto.randomUUID(),
      tool: 'refund',
      input,
      later: true,
    });
    await until('the request', async () => (await site.store.requests.get(id))?.state.question);
    const ana = await open(id, 'ana', site);
    await (await open(id, 'ben', site)).press({ 'edit.amount': '200' });

    expect((await ana.press({ 'edit.note': 'Sorry' })).status).toBe(409);
    expect((await ana.press()).status).toBe(303);
    expect((await calls.client.request(id)).action.payload).toEqual({ amount: 20_000, note: 'Sorry' });
  });

  it('keeps its edits of other values and other rows', async () => {
    const ofBen = { 'edit.amount': '200', 'edit.lines.0.quantity': '1' };
    const ofAna = { 'edit.note': 'Sorry', 'edit.lines.1.quantity': '5', 'edit.lines.2': 'remove' };

    expect((await overtake(await ask(), ofBen, ofAna)).payload).toEqual({
      ...ORDER,
      amount: '200.00',
      note: 'Sorry',
      lines: [
        { ...DOCK, quantity: 1 },
        { ...CABLE, quantity: 5 },
      ],
    });
  });

  it.each<[string, Fields, Fields, JsonObject, string]>([
    ['the same value', { 'edit.amount': '200' }, { 'edit.amount': '220' }, { amount: '200.00' }, '220'],
    ['a moved row', { 'edit.lines.0': 'remove' }, { 'edit.lines.1.quantity': '9' }, { lines: [CABLE!, MOUSE!] }, '9'],
  ])('repeats its edit of %s without applying it', async (_, ofBen, ofAna, changed, typed) => {
    const { overtaken, payload } = await overtake(await ask(), ofBen, ofAna);

    expect(overtaken).toContain(`: ${typed}</p>`);
    expect(payload).toEqual({ ...ORDER, ...changed });
  });

  it.each([
    ['the confirmation', '/confirm', {}],
    ['a preview', '/preview', {}],
    ['a mistake', '', { 'edit.lines.1.quantity': 'many' }],
  ])('returns from %s with a warning and only its own edit', async (_, suffix, more) => {
    const id = await ask();
    const ana = await open(id, 'ana');
    await (await open(id, 'ben')).press({ 'edit.amount': '200' });

    const { html } = await ana.press({ 'edit.note': 'Sorry', ...more }, suffix);

    expect(html).toContain('Check the current version');
    expect(readFields(html)).toMatchObject({ 'edit.amount': '200.00', 'edit.note': 'Sorry', ...more });
  });

  it('finds its own version after several edits', async () => {
    const id = await ask();
    await (await open(id, 'eve')).press({ 'edit.note': 'Sorry' });
    await (await open(id, 'ben')).press({ 'edit.amount': '200' });
    const ana = await open(id, 'ana');
    await (await open(id, 'eve')).press({ 'edit.note': 'Regards' });

    const { html, overtaken } = await ana.press({ 'edit.amount': '150' });

    expect(overtaken).toBe('');
    expect(readFields(html)).toMatchObject({ 'edit.amount': '150', 'edit.note': 'Regards' });
  });
});

describe('the confirmation of an edit', () => {
  it('says whose approval it clears, and that the action then needs another', async () => {
    const id = await ask(ORDER, { irreversible: true, rule: { quorum: 2 } });
    await (await open(id, 'ben')).press({ confirmation: 'approve' });

    const unedited = await (await open(id, 'ana')).press({}, '/confirm');
    const edited = await (await open(id, 'ana')).press({ 'edit.note': 'Sorry' }, '/confirm');

    expect(unedited.html).toContain('Once you approve');
    expect(edited.html).toMatch(/clear the approval of ben.*needs more approvals besides yours/s);
  });
});
