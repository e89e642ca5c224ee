import { expect, it } from 'vitest';
import { invoice, openPaymentRuns } from './payment-run.ts';

it("approving a possible duplicate doesn't let it run under a used key", async () => {
  const { plan, desk, bank, approve, readRequest } = await openPaymentRuns();
  const run = await plan([]);
  await run.vote('lea');
  await run.apply();
  const action = invoice(900);
  const first = await run.propose(action);
  // Two actions that open at the same moment don't see each other's key.
  const { listDuplicates } = desk.store.claims;
  desk.store.claims.listDuplicates = async () => [];
  const second = await run.propose(action);
  desk.store.claims.listDuplicates = listDuplicates;

  expect(JSON.stringify(await readRequest(second))).toContain(first.draftId);
  await approve(first, 'lea');
  expect(await approve(second, 'lea')).toMatchObject({ errorCause: { code: 'key_used' } });
  expect(bank.paid).toEqual([900]);
});
