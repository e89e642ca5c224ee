import { describe, expect, it } from 'vitest';
import type { Mandate } from '../../../src/client.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import type { IncomingDecision } from '../../../src/contract/approval/decision.ts';
import { approvalWorkflowId } from '../../../src/contract/ids.ts';
import { by, invoice, openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { aPlanStep, preparePlanRequest } from '../../support/page-plan.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';

type Fields = Record<string, string>;

/** Returns what a browser would send for the decision's form. */
function readFields(html: string): Fields {
  const page = html.split('<form class="sheet')[0]?.split('id="reject"')[0] ?? '';
  const hidden = page.matchAll(/<input type="hidden"(?: form="decide")? name="([^"]+)" value="([^"]*)"/g);
  const texts = page.matchAll(/<textarea[^>]* name="(edit\.[^"]+)"[^>]*>\n([^<]*)</g);
  const ticks = [...page.matchAll(/name="(step\.\d+)" checked/g)].map(([, name]) => ['', name, 'on']);
  return Object.fromEntries([...hidden, ...texts, ...ticks].map(([, name, value]) => [name, value]));
}

/** Lea has opened the editors of a plan that pays 900 and 800, and that Fay must approve too. */
async function openEditors() {
  const runs = await openPaymentRuns({ kind: { undo: 'yes' } });
  const payments = [invoice(900, { invoice: 'R-1' }), invoice(800, { invoice: 'R-2' })];
  const run = await runs.plan(payments, { plan: { ...by('lea', 'fay'), rule: { quorum: 2 } } });
  const sent: IncomingDecision[] = [];
  const decide = async (_id: string, decision: IncomingDecision) => {
    sent.push(decision);
    return { outcome: 'accepted', status: 'pending' };
  };
  const world = new PageWorld(runs.desk.store, { mandate: { decide } as unknown as Mandate });
  await world.people('lea');
  const cookie = await world.signIn('lea');
  const path = `/requests/${run.planId}`;
  const post = async (suffix: string, fields: Fields) => {
    const html = await (await world.send(path + suffix, fields, cookie)).text();
    return { html, text: readUnfoldedText(html), fields: readFields(html) };
  };
  let fields = readFields(await (await world.get(path, cookie)).text());
  for (const open of ['1', '2']) ({ fields } = await post('/preview', { ...fields, open }));
  const approve = (form: Fields) => post('', { ...form, verdict: 'approve' });
  return { run, sent, fields, post, approve };
}

describe("a step's editor", () => {
  it('shows the change and the new total first, and then sends only that change', async () => {
    const { fields, approve, sent } = await openEditors();

    const confirmation = await approve({ ...fields, 'edit.2.amount': '750,50' });
    expect(sent).toEqual([]);
    expect(confirmation.text).toMatch(/1,650\.50 EUR.*changed by you 750\.50 EUR.*as requested 800\.00 EUR/s);
    expect(confirmation.html).not.toContain('name="confirmation"');

    await approve(confirmation.fields);
    expect(sent.map(({ edits }) => edits)).toEqual([{ corrections: { 2: { amount: 750.5 } } }]);
  });

  it("tells the viewer's unsent edit from a colleague's", async () => {
    const { run, fields, post } = await openEditors();
    await run.vote('fay', { edits: { corrections: { 1: { amount: 600 } } } });

    const { html } = await post('/summary', { ...fields, 'edit.2.amount': '750' });

    expect(html).toMatch(/Edited by an approver:<\/b> <a href="#step-1".*Edited by you:<\/b> <a href="#step-2"/);
  });

  it("gives the file of the steps the viewer's unsent edits and ticks", async () => {
    const { fields, post } = await openEditors();
    const { 'step.1': _, ...unticked } = fields;

    const [, first, second] = (await post('/steps.csv', { ...unticked, 'edit.2.amount': '750,50' })).html.split('\r\n');
    const refused = await post('/steps.csv', { ...fields, 'edit.2.amount': '7,50,0' });

    expect(first).toMatch(/^1,"no",.*,900,/);
    expect(second).toMatch(/^2,"yes",.*Edited by you.*,750\.5,/);
    expect(refused.html).toMatch(/name="edit\.2\.amount"[^>]*aria-invalid/);
  });

  it('says so if the edited step is unticked', async () => {
    const { fields, approve } = await openEditors();
    const { 'step.2': _, ...unticked } = fields;

    const { text } = await approve({ ...unticked, 'edit.2.amount': '750' });

    expect(text).toMatch(/Your edits 2\. .* \(left out\) .*changed by you/s);
  });

  it('makes no edit by being open', async () => {
    const { fields, approve, sent } = await openEditors();
    await approve(fields);

    expect(sent.map(({ edits }) => edits)).toEqual([undefined]);
  });

  it('keeps what was typed after an error, and on the way back from the confirmation', async () => {
    const { fields, approve, post, sent } = await openEditors();
    const typed = { 'edit.1.invoice': 'R-9', 'edit.2.amount': '7,50,0' };

    const refused = await approve({ ...fields, ...typed });
    expect(refused.fields).toMatchObject(typed);
    expect(refused.html).toMatch(/name="edit\.2\.amount"[^>]*aria-invalid/);
    const confirmation = await approve({ ...refused.fields, 'edit.2.amount': '750' });
    expect((await post('/preview', confirmation.fields)).fields).toMatchObject({ ...typed, 'edit.2.amount': '750' });
    expect(sent).toEqual([]);
  });

  it("neither undoes a colleague's edit nor loses the viewer's own", async () => {
    const { run, fields, approve, sent } = await openEditors();
    await run.vote('fay', { edits: { corrections: { 1: { amount: 600 }, 2: { amount: 700 } } } });

    const outdated = await approve({ ...fields, 'edit.1.invoice': 'R-9' });
    expect(sent).toEqual([]);
    expect(outdated.text).toMatch(/Edited by an approver.*Before the edit.*900\.00 EUR/s);
    expect(outdated.fields).toMatchObject({ 'edit.1.invoice': 'R-9', 'edit.1.amount': '600.00' });

    await approve((await approve(outdated.fields)).fields);
    expect(sent[0]?.edits).toEqual({ corrections: { 1: { amount: 600, invoice: 'R-9' }, 2: { amount: 700 } } });
    expect(readExactPlan((await run.readPlan()).action)?.steps[0]?.action.payload['amount']).toBe(600);
  });

  it('repeats an edit of the value that a colleague has edited, without applying it', async () => {
    const { run, fields, approve } = await openEditors();
    await run.vote('fay', { edits: { corrections: { 1: { amount: 600 } } } });

    const outdated = await approve({ ...fields, 'edit.1.amount': '850' });

    expect(outdated.text).toMatch(/You had entered: Amount: 850/);
    expect(outdated.fields).toMatchObject({ 'edit.1.amount': '600.00' });
  });

  it('adds little to the page and nothing to the form of 500 steps until it is opened', async () => {
    const { desk } = await openPaymentRuns();
    const world = new PageWorld(desk.store);
    await world.people('ana');
    const cookie = await world.signIn('ana');
    const load = async (id: string, more: object) => {
      const steps = Array.from({ length: 500 }, (_, index) =>
        aPlanStep('Write', 'write', { body: `Dear ${index}` }, more),
      );
      await world.ask(await preparePlanRequest(desk.store, id, { steps }), approvalWorkflowId(id));
      return (await world.get(`/requests/${id}`, cookie)).text();
    };
    const [fixed, editable] = [await load('fixed', {}), await load('editable', { editable: ['body'] })];

    expect(editable.match(/class="link edit-step"/g)).toHaveLength(500);
    expect(editable.length - fixed.length).toBeLessThan(500 * 350);
    expect(Object.keys(readFields(editable))).toEqual(Object.keys(readFields(fixed)));
  });
});
