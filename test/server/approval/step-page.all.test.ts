import { expect, it } from 'vitest';
import { invoice, openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';

it("shows a step's result without its secrets", async () => {
  const { plan, bank, desk } = await openPaymentRuns();
  bank.results.push(() => ({ happened: { transfer: 'T-4711', password: 'Zq81hfk2mmd0Kx7' } }));
  const run = await plan([invoice(1)]);
  await run.vote('lea');
  await run.apply();
  const id = (await run.readAgent()).stepList!.steps[0]!.actionId;
  const world = new PageWorld(desk.store);
  await world.people('ana');

  const html = await (await world.get(`/requests/${id}`, await world.signIn('ana'))).text();

  expect(readUnfoldedText(html)).toMatch(/Step 1 of.*Result.*T-4711/s);
  expect(html).not.toContain('Zq81hfk2mmd0Kx7');
});
