import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { toAgentOutcome } from '../../../src/policy/agent/next.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

const SEND_BACK = { verdict: 'reject', reason: 'Request changes: pay less' } as const;
// A list has room for twelve of these.
const LARGE = { memo: 'due '.repeat(61_250) };
const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, at) => from + at);

type Run = Awaited<ReturnType<typeof startReplanning>>;
const submitAmounts = async (run: Run) => (await run.submit()).steps.map(({ action }) => action.payload['amount']);

describe('a full list', () => {
  it('keeps the first calls of a reply, however they arrive', async () => {
    const run = await startReplanning();
    for (const number of range(2, 13)) await run.add(invoice(number, { ...LARGE, invoice: `R-${number}` }), {}, number);
    const first = invoice(1, LARGE);
    const late = await run.add(first, {}, 1);

    expect(late).toMatchObject({ outcome: 'planned', message: expect.stringMatching(/were removed: .*R-13/) });
    expect(await run.add(first, {}, 1)).toEqual(late);
    expect(await run.desk.store.ledger.listEntries({ run: run.runId, type: 'proposal.refused' })).toHaveLength(1);
    expect(await submitAmounts(run)).toEqual(range(1, 12));
  });

  it('has room again once it is cleared', async () => {
    const run = await startReplanning();
    for (const number of range(1, 13)) await run.add(invoice(number, LARGE));
    await run.send({ type: 'clear_plan' });
    await run.add(invoice(5));

    expect(await submitAmounts(run)).toEqual([5]);
  });

  it("takes nothing more if a call has overtaken the clearing, and an empty list isn't a final answer then", async () => {
    const run = await startReplanning();
    await run.carryOut([invoice(9)]);
    for (const number of [...range(11, 23), 26]) await run.add(invoice(number, LARGE), {}, number);
    const answers = [await run.send({ type: 'clear_plan' }, 25), await run.add(invoice(27), {}, 27)];

    for (const { message } of answers) expect(message).toContain('Call clear_plan again');
    expect((await run.endTurn()).asking).toMatchObject({ about: 'plan' });
  });

  it("isn't held against a call that the next plan has run", async () => {
    const run = await startReplanning();
    const calls = range(1, 13).map((number) => invoice(number, LARGE));
    const prompts = [(await run.carryOut(calls)).prompt, (await run.carryOut(calls.slice(12))).prompt];

    expect(prompts.map((prompt) => prompt.includes('were refused'))).toEqual([true, false]);
  });

  it('takes no call that comes after one which was left for the next plan', async () => {
    const run = await startReplanning();
    for (const number of range(1, 12)) await run.add(invoice(number, LARGE));
    expect(await run.add(invoice(13, LARGE))).toMatchObject({ message: expect.stringContaining('next plan') });
    await run.add(invoice(14));

    expect(await submitAmounts(run)).toEqual(range(1, 12));
  });
});

it.each([
  ['a long error', { error: `502 Bad Gateway ${'<p>Try again later.</p> '.repeat(15_000)}` }],
  ['a text', '502 Bad Gateway'],
])('a plan stops at a step whose key was used by an action that returned %s', async (_, receipt) => {
  const { plan, pay, bank } = await openPaymentRuns();
  const shared = { invoice: 'R-17', amount: 20 };
  const run = await plan([invoice(20, shared), invoice(3)]);
  bank.results.push(() => ({ happened: receipt as never }));
  await pay(shared);
  await run.vote('lea');
  await run.apply();

  expect((await run.readAgent()).planProgress).toMatchObject({ lastDone: 0, stop: { step: 1 } });
});

describe('after a redirect has withdrawn a revision', () => {
  async function withdrawRevision() {
    const run = await startReplanning();
    const [kept, unwanted] = [invoice(1, { invoice: 'KEPT' }), invoice(2, { invoice: 'UNWANTED' })];
    await run.list([kept, unwanted]);
    await run.vote('lea', SEND_BACK);
    const before = await run.nextTurn();
    await run.add(kept);
    await run.endTurn();
    await run.redirect('Add the order number.');
    await run.submit().catch(() => undefined);
    return { run, kept, before, after: await run.nextTurn() };
  }

  it('the prompt still has the steps that the requested changes refer to', async () => {
    const { before, after } = await withdrawRevision();

    expect(before.prompt).toContain('UNWANTED');
    expect(after.prompt).toContain('pay less');
    expect(after.prompt).toMatch(/1\. .*KEPT.*\n2\. .*UNWANTED/);
  });

  it('the next revision is compared with the list that was sent back', async () => {
    const { run, kept } = await withdrawRevision();

    expect((await run.list([kept])).removed).toEqual(['Pay invoice UNWANTED']);
  });
});

it("the prompt has the real values of an earlier plan's remaining steps, which the model may copy", async () => {
  const payload = z.object({ invoice: z.string(), amount: z.number(), password: z.string().optional() });
  const run = await startReplanning({}, { payload });
  run.decline(1);
  await run.carryOut([invoice(1), invoice(2, { password: 'correct-horse-battery' })]);
  const second = await run.carryOut([invoice(3)]);
  const [, quoted = '{}'] = /Not started: (.*)/.exec(second.prompt) ?? [];

  expect(JSON.parse(quoted).payload.password).toBe('correct-horse-battery');
});

it("the tenth plan's prompt doesn't promise another plan", async () => {
  const run = await startReplanning();
  let prompt = '';
  for (let amount = 1; amount <= 9; amount++) ({ prompt } = await run.carryOut([invoice(amount)]));

  expect(prompt).not.toContain('can make another');
});

it("a later plan's revision isn't told that an empty list ends the work", async () => {
  const run = await startReplanning();
  await run.carryOut([invoice(1)]);
  const { prompt } = await run.carryOut([invoice(2)], SEND_BACK);

  expect((await run.endTurn()).asking).toMatchObject({ about: 'plan' });
  expect(prompt).not.toContain('That ends your work');
});

describe("a plan that was decided before a redirect isn't withdrawn", () => {
  it.each([
    { verdict: 'approve', agent: { planProgress: { stop: { step: 1, cause: 'redirected' } } } },
    { verdict: 'reject', agent: { error: expect.stringContaining('not accepted') } },
  ] as const)('if the verdict was $verdict', async ({ verdict, agent }) => {
    const run = await startReplanning();
    await run.list([invoice(1)]);
    await run.vote('lea', { verdict });
    await run.redirect('Only pay Acme.');
    await run.apply();

    expect(await run.readAgent()).toMatchObject(agent);
  });
});

it("a secret in a result or a title is in neither the next plan's request nor the answer to a clearing", async () => {
  const token = `ghp_${'a1B2'.repeat(9)}`;
  const run = await startReplanning();
  // The token would be cut in half if the result were shortened first.
  run.bank.results.push(() => ({ happened: { [`${'_'.repeat(270)} ${token}`]: true } }));
  await run.carryOut([invoice(1)]);
  await run.add(invoice(2, { invoice: token }));
  const cleared = await run.send({ type: 'clear_plan' });
  const { before } = await run.list([invoice(3)]);

  expect(JSON.stringify([cleared, before])).not.toContain('ghp_');
});

it("a stage that fails after a later plan doesn't count as rejected because of an earlier one", async () => {
  const run = await startReplanning();
  await run.list([invoice(20_000)]);
  await run.vote('lea');
  await run.desk.tell((await run.apply())!.draftId, 'reject', { by: 'fay', reason: 'Too much' });
  await run.nextTurn();
  await run.carryOut([invoice(2)]);

  expect(toAgentOutcome(await run.readAgent(), [], false).wasDenied).toBe(false);
});
