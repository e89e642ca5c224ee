import { expect, it } from 'vitest';
import { buildCallDisplay } from '../../../src/activities/call-display.ts';
import { actionResultText } from '../../../src/cli/dispatch/action-text.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { findActionReversibility } from '../../../src/policy/approval/request-undo.ts';
import { buildReport } from '../../../src/policy/run/report.ts';
import { getDraftOutcome, outcomeText } from '../../../src/server/record/outcome.ts';
import type { Desk } from '../../support/desk.ts';
import { anInvoice, openPayables, PAYABLES_RULES } from '../../support/payables.ts';

async function display({ store }: Desk, { draftId }: { draftId: string }) {
  return (await buildCallDisplay({ request: draftId }, store, { zone: 'UTC', seesFacts: true })).request;
}

it('says why an allowed action needs approval', async () => {
  const { desk, pay } = await openPayables({ kind: { key: undefined } });
  const explain = async (...given: Parameters<typeof pay>) => (await display(desk, await pay(...given)))?.why;
  await pay({ invoice: 'A', amount: 300 }, { run: 'r' });
  await pay({ amount: 300 });

  expect(await explain({ invoice: 'A', amount: 300 }, { run: 'r' })).toContain('may be a duplicate');
  expect(await explain({ amount: 500 })).toMatch(/budget.*1,000.00 EUR/);
  expect(await explain({ amount: 1 }, { concern: 'The claim is unproven.' })).toContain('a warning');
  desk.configure({ approvalRules: MinimumApprovalRules.parse({ pay_invoice: { quorum: 1 } }) });
  expect(await explain({ amount: 1 })).toContain("organization's rules");
});

it("names a request by the kind's summary if its rule has no title", async () => {
  const { desk, pay, approve } = await openPayables({ rules: PAYABLES_RULES.replace(/ +title:.*\n/, '') });
  const action = await pay({ invoice: 'A', amount: 900 }, { title: 'Nothing much' });

  expect(await display(desk, action)).toMatchObject({ name: 'Pay invoice A', facts: [{ text: 'DE02 1203' }] });
  await approve(action, 'lea', { invoice: 'B' });
  expect(await display(desk, action)).toMatchObject({ name: 'Pay invoice B (edited)' });
});

it.each([
  ['no', false],
  ['partly: the fee is lost', true],
])('treats "undo: %s" with "irreversible: %s" as irreversible', async (undo, irreversible) => {
  const rules = PAYABLES_RULES.replace('title:', `irreversible: ${irreversible}\n    title:`);
  const { pay, readRequest } = await openPayables({ rules, kind: { undo } });

  expect(findActionReversibility((await readRequest(await pay({ amount: 900 })))!)?.possible).toBe('no');
});

it.each([
  ['lea', 900, 'completed'],
  ['lea', 50_000, 'pending'],
  ['ben', 900, 'pending'],
  ['ben', 300, 'completed'],
])('judges an edit by who makes it, if the pipeline names both: %s, %d', async (by, amount, status) => {
  const { pay, approve } = await openPayables();
  const approval = { approvers: [{ id: 'ben' }, { id: 'lea' }], editable: ['amount'] };

  expect(await approve(await pay({ amount: 400 }, { approval }), by, { amount })).toMatchObject({ status });
});

it('tells a denial and a used key from a rejection', async () => {
  const { bank, pay, approve } = await openPayables();
  const waiting = await pay({ invoice: 'A', amount: 900 });

  expect(getDraftOutcome(await pay({ invoice: 'A', amount: 1 })).text).toBe('Refused');
  bank.vendor.isBlocked = true;
  expect(outcomeText(getDraftOutcome(await pay({ amount: 1 })))).toBe('Denied: the vendor is blocked');
  expect(actionResultText(await approve(waiting, 'lea'), { status: 'approved' })).toContain('denied');
});

it("doesn't say that a postponed action is approved or awaits a decision", async () => {
  const { desk, pay, writeRules } = await openPayables();
  const allowed = anInvoice({ amount: 1 });
  await desk.propose(allowed);
  desk.configure({ askForFacts: async () => undefined });
  const unjudged = await pay({ amount: 1 });
  writeRules('allow: 7');

  expect((await desk.carryOut(allowed.draftId)).waiting?.text).toContain('is allowed, but');
  const { effects } = buildReport(await desk.store.ledger.listEntries({ run: unjudged.run }));
  for (const action of [unjudged, effects[0]!, await desk.outcome(allowed.draftId)])
    expect(getDraftOutcome(action).text).toBe('Waiting to be checked');
  expect(await desk.tell(unjudged.draftId, 'approve', { by: 'lea' })).toMatchObject({
    answers: [{ status: 'pending' }],
  });
});
