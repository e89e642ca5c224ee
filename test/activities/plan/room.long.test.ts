import { expect, it } from 'vitest';
import { MAX_PROPOSALS } from '../../../src/policy/agent/proposal-limit.ts';
import { invoice } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

it('each prompt says how much room is left, and offers no plan after the tenth', async () => {
  const run = await startReplanning();
  const prompts: string[] = [];
  for (let amount = 1; amount <= 10; amount++) prompts.push((await run.carryOut([invoice(amount)])).prompt);

  expect(prompts.map((prompt) => prompt.includes('room for 500 actions'))).toEqual([...Array(9).fill(true), false]);
  expect(prompts.slice(0, 8).map((prompt) => /can make (\d) more/.exec(prompt)?.[1])).toEqual(
    '8 7 6 5 4 3 2 1'.split(' '),
  );
  expect(prompts[8]).toContain('This is the last plan');
  expect(prompts[8]).not.toContain('can make another');
  expect(prompts[9]).toContain('allows 200 actions');
});

it("a stage's steps take no room from its later plans or its single actions", async () => {
  const run = await startReplanning();
  const invoices = Array.from({ length: MAX_PROPOSALS + 1 }, (_, index) => invoice(1, { invoice: `A-${index}` }));
  await run.carryOut(invoices);
  for (let amount = 2; amount <= 10; amount++) await run.carryOut([invoice(amount)]);

  expect(run.bank.paid).toHaveLength(MAX_PROPOSALS + 10);
  expect(await run.propose(invoice(11))).toMatchObject({ status: 'pending' });
}, 300_000);
