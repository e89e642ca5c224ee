import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { openPayables, PAYABLES_RULES } from '../../support/payables.ts';

const person = fc.constantFrom('lea', 'fay', 'ben', 'gus');
const amount = fc.constantFrom(1, 400, 500, 501, 10_000, 10_001);
// A client can claim any group for its approvers. Only Fay is really in finance.
const approvers = fc.uniqueArray(fc.record({ id: person, groups: fc.subarray(['finance']) }), {
  minLength: 1,
  selector: ({ id }) => id,
});
const ownApproval = fc.record({
  approvers,
  rule: fc
    .record(
      {
        quorum: fc.constantFrom(1, 2, { finance: 1 }),
        veto: fc.boolean(),
        majority: fc.boolean(),
        requesterMayDecide: fc.boolean(),
      },
      { requiredKeys: [] },
    )
    .filter(({ quorum, majority }) => !(majority && typeof quorum === 'object')),
  timeoutSeconds: fc.constant(600),
  onTimeout: fc.constantFrom('approve', 'reject', 'suspend'),
  escalation: fc.array(fc.record({ afterSeconds: fc.constant(60), to: approvers }), { maxLength: 1 }),
  editable: fc.subarray(['amount']),
});
const proposal = fc.record({
  approval: fc.oneof(fc.constantFrom('rules', 'none'), { arbitrary: ownApproval, weight: 3 }),
  agent: fc.constantFrom('clerk', 'trusted', 'other'),
  vendor: fc.constantFrom('acme', 'acme', 'acme', 'SHADY'),
  amount,
  votes: fc.array(fc.record({ by: person, edit: fc.option(amount, { freq: 2 }) }), { maxLength: 6, size: 'max' }),
});

it("starts an action only if the rules' approvers approved it, or a rule allows it within its budget", async () => {
  const rules = PAYABLES_RULES.replace('[fay]', '[group:finance]');
  const { desk, bank, pay, approve, proceed, readRequest } = await openPayables({ rules, kind: { undo: 'yes' } });
  await desk.store.principals.add(
    { id: 'fay', kind: 'person', groups: ['finance'], email: null },
    { by: 'olga', time: new Date().toISOString() },
  );
  // Its granter is none of the rules' approvers.
  const standing = { maxUses: 1_000, expiresAt: '9999-01-01T00:00:00.000Z' };
  await grantIn(
    desk.store,
    aMandate(standing, { kinds: ['pay_invoice'], agents: ['trusted'], targets: [{ vendor: '*' }] }),
  );
  const started = new Set<string>();
  let days = 0;

  const property = fc.asyncProperty(fc.array(proposal, { minLength: 4, maxLength: 6 }), (proposals) =>
    // Each case has a new budget.
    withClockAhead((days += 2) * 86_400_000, async () => {
      const actions = [];
      for (const { approval, agent, votes, ...values } of proposals) {
        const before = bank.paid.length;
        const action = await pay(values, { agent, approval: approval as DispatchRequest['approval'] });
        actions.push({ ...values, action, votes, paid: bank.paid.slice(before) });
      }
      let spent = 0;
      for (const { action, vendor, votes, paid } of actions) {
        const before = bank.paid.length;
        if (action.status === 'pending') {
          for (const { by, edit } of votes) await approve(action, by, edit === null ? undefined : { amount: edit });
          await withClockAhead(3_600_000, () => proceed(action));
        }
        const [sum, ...again] = [...paid, ...bank.paid.slice(before)];
        if (sum === undefined) continue;

        const voters = (await readRequest(action))?.votes.map(({ by }) => by) ?? [];
        expect({ vendor, again }).toEqual({ vendor: 'acme', again: [] });
        expect(voters).toEqual(
          expect.arrayContaining([...(sum > 500 ? ['lea'] : []), ...(sum > 10_000 ? ['fay'] : [])]),
        );
        if (!voters.includes('lea')) spent += sum;
        started.add(sum > 500 ? 'approved' : 'allowed');
      }
      expect(spent).toBeLessThanOrEqual(1_000);
    }),
  );
  await fc.assert(property, { numRuns: 60 });

  expect(started).toEqual(new Set(['allowed', 'approved']));
});
