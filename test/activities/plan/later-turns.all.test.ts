import { expect, it } from 'vitest';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import { by, invoice, openPaymentRuns } from './payment-run.ts';
import { saveList } from '../../../src/policy/plan/save-list.ts';

const promptWith = (text: RegExp) => ({ packet: { prompt: expect.stringMatching(text) } });
const SEND_BACK = { verdict: 'reject', reason: 'Request changes: Correct step 2.' } as const;

it('only warns in a revision of the IDs that were already made up in the list that was sent back', async () => {
  const run = await (await openPaymentRuns()).start();
  const [read, madeUp] = [invoice(1, { vendor: 'vendor-4711' }), invoice(2, { vendor: 'vendor-4712' })];
  await run.add(read);
  await run.add(madeUp, { seen: [] });
  await run.submit();
  await run.vote('lea', SEND_BACK);

  await run.openTurn('PLAN');
  for (const action of [read, madeUp]) await run.add(action, { seen: [] });
  const { steps } = await run.submit();
  expect(steps.map(({ warnings }) => warnings.some(({ code }) => code === 'unseen_id'))).toEqual([false, true]);
});

it('asks for a revision with the numbers that the approvers saw', async () => {
  const { plan } = await openPaymentRuns();
  const actions = [invoice(11), invoice(22)];
  const run = await plan(actions, { plan: { ...by('lea', 'fay'), rule: { quorum: 2 } } });
  await run.vote('lea', { edits: { skip: [1] } });
  await run.vote('fay', SEND_BACK);

  expect(await run.openTurn('PLAN')).toMatchObject(promptWith(/^1\. Removed.*\n2\. .*"amount":22/m));
  for (const action of actions) await run.add(action);
  expect(await run.submit()).toMatchObject({ skip: [1], steps: [{ unticked: { by: 'lea' } }, {}] });
});

it("leaves out a revision's old values if they don't fit", async () => {
  const { plan } = await openPaymentRuns();
  const vendors = Array.from({ length: 7 }, (_, index) => `vendor-${index}`);
  const list = (word: string) =>
    vendors.map((vendor) => invoice(1, { vendor, invoice: vendor, memo: word.repeat(60_000) }));
  const run = await plan(list('due '));
  await run.vote('lea', SEND_BACK);
  await run.openTurn('PLAN');
  for (const action of list('pay ')) await run.add(action);

  expect((await run.submit()).steps.map(({ change, was }) => was ?? change)).toEqual(vendors.map(() => 'changed'));
});

it('quotes the remaining steps of a stopped plan in full', async () => {
  const { plan, bank } = await openPaymentRuns();
  const run = await plan([1, 2].map((amount) => invoice(amount, { memo: `${'due '.repeat(260)}today` })));
  await run.vote('lea');
  bank.vendor.isBlocked = true;
  await run.apply();

  expect(await run.openTurn('EXECUTE')).toMatchObject(promptWith(/1\. Couldn't run.*today.*\n2\. Not started.*today/));
});

it.each(['before', 'after'])("doesn't run a stored list that was replaced %s the approval", async (when) => {
  const { plan, bank, desk, proceed } = await openPaymentRuns();
  const { stepList } = await (await plan([invoice(3), invoice(4)])).readAgent();
  const run = await plan([invoice(1), invoice(2)]);
  await run.vote('lea');
  if (when === 'after') await proceed((await run.openStep())!);
  const own = (await run.readAgent()).stepList!;
  await desk.store.agents.update(agentWorkflowId(run.runId, 'pay'), (changing) => {
    const replaced = saveList(changing, `${own.id}/replaced`, {
      ...own,
      steps: own.steps.with(1, stepList!.steps[1]!),
    });
    changing.agent = { ...changing.agent, stepList: replaced };
  });
  await run.apply();

  expect(bank.paid).toEqual(when === 'after' ? [1] : []);
});
