import { randomUUID } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { DispatchOutcome } from '../../../src/contract/dispatch/dispatch.ts';
import type { TrialAnswer } from '../../../src/contract/call/trial.ts';
import { createCalls } from '../../../src/integrations/calls/gate.ts';
import { NO_TEMPORAL } from '../../../src/integrations/calls/workflow.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { listShownRules } from '../../../src/server/rules/rule-sets.ts';
import { tryCall } from '../../../src/server/rules/try-call.ts';
import type { Store } from '../../../src/store/open.ts';
import { aMandate, grantIn } from '../../support/mandates.ts';
import { openPayables } from '../../support/payables.ts';

const ORDERS = ['approval rule', 'pause', 'revoke', 'grant', 'stop', 'half resume'] as const;
const RULES = `approvers: [ana]
deny: [{ tool: pay_invoice, when: context.vendor.isBlocked }]
allow: [{ tool: pay_invoice, when: input.amount <= 500, budget: { sum: input.amount, max: 600, per: 24h } }]
`;

async function openTrials() {
  const payables = await openPayables({ rules: RULES });
  const { desk, bank } = payables;
  const { store } = desk;
  const configuredKinds = { ruled: ['pay_invoice'], unlisted: [] };
  await store.accessSettings.save({ trustNamespace: true, operators: undefined, configuredKinds });
  await desk.workerDeps.actionRules?.load();

  async function giveOrder(order: (typeof ORDERS)[number]): Promise<unknown> {
    const signed = { orderId: randomUUID(), by: 'ana', reason: 'an audit', time: new Date().toISOString() };
    switch (order) {
      case 'approval rule':
        return desk.configure({ approvalRules: MinimumApprovalRules.parse({ pay_invoice: {} }) });
      case 'pause':
        return store.pauses.pause({ scope: 'tool', tool: 'pay_invoice' }, signed);
      case 'revoke':
        return store.trust.setRevoked({ ...signed, agent: 'clerk', order: 'revoke' });
      case 'grant':
        return grantIn(
          store,
          aMandate({}, { kinds: ['pay_invoice'], targets: [{ vendor: 'acme' }], agents: ['clerk'] }),
        );
      case 'stop':
        return store.globalStops.stopEverything(signed);
      case 'half resume':
        await store.globalStops.stopEverything(signed);
        await store.globalStops.resumeNextStep({ ...signed, orderId: randomUUID() });
        return store.globalStops.resumeNextStep({ ...signed, orderId: randomUUID() });
    }
  }

  async function tryToPay(payload: object, viewer: Store = store): Promise<TrialAnswer | undefined> {
    const calls = createCalls({ ...desk.workerDeps, tierRules: desk.deps.tierRules, client: NO_TEMPORAL });
    const shown = (await listShownRules({ store })).find(({ sort }) => sort === 'actions')!;
    const [input, facts] = [JSON.stringify({ vendor: 'acme', ...payload }), JSON.stringify({ vendor: bank.vendor })];
    const tried = await tryCall(
      shown,
      { tool: 'pay_invoice', agent: 'clerk', input, facts },
      { calls, store: viewer },
      false,
    );
    return 'answer' in tried ? tried.answer : undefined;
  }

  return { ...payables, giveOrder, tryToPay };
}

function toOutcome({ status }: DispatchOutcome): TrialAnswer['outcome'] {
  if (status === 'completed') return 'runs';
  if (status === 'pending') return 'asks';
  return status === 'approved' ? 'waits' : 'refused';
}

it('gives the answer of the real action, and pays nothing', async () => {
  const aPayment = fc.record({ invoice: fc.constantFrom('A', 'B', 'C'), amount: fc.constantFrom(100, 400, 900) });
  const aCase = fc.record({
    earlier: fc.array(aPayment, { maxLength: 2 }),
    orders: fc.uniqueArray(fc.constantFrom(...ORDERS), { maxLength: 2 }),
    isBlocked: fc.constantFrom(false, false, false, true),
    payment: aPayment,
  });
  const seen = new Set<string>();
  const property = fc.asyncProperty(aCase, async ({ earlier, orders, isBlocked, payment }) => {
    const { bank, pay, giveOrder, tryToPay } = await openTrials();
    for (const each of earlier) await pay(each);
    for (const order of orders) await giveOrder(order);
    bank.vendor.isBlocked = isBlocked;
    const paid = [...bank.paid];

    const answer = await tryToPay(payment);

    expect(bank.paid).toEqual(paid);
    expect(answer?.outcome).toBe(toOutcome(await pay(payment)));
    seen.add(answer?.cause === 'rules' ? `${answer.outcome} ${answer.grounds?.code}` : `${answer?.cause}`);
  });
  const plain = { earlier: [], orders: [], isBlocked: false, payment: { invoice: 'A', amount: 400 } } as const;
  const examples = [
    ...ORDERS.map((order) => ({ ...plain, orders: [order] })),
    { ...plain, orders: ['grant'], payment: { invoice: 'A', amount: 900 } },
    { ...plain, earlier: [{ invoice: 'A', amount: 100 }] },
    { ...plain, earlier: [{ invoice: 'B', amount: 400 }] },
  ].map((each) => [each] as never);

  await fc.assert(property, { examples, numRuns: 25, endOnFailure: true });

  const causes = ['asks approval_rule', 'asks over_budget', 'paused', 'revoked', 'stopped', 'key_taken'];
  expect([...seen]).toEqual(expect.arrayContaining([...causes, 'standing_approval']));
});

it("checks the budget of a kind that the server hasn't loaded, and says what it can't", async () => {
  const { pay, tryToPay } = await openTrials();
  await pay({ amount: 400 });
  replaceConfiguredKinds([]);

  expect(await tryToPay({ amount: 400 })).toMatchObject({
    outcome: 'asks',
    grounds: { code: 'over_budget' },
    unchecked: ['kind', 'pipeline'],
  });
});

it("tells a person nothing about other people's budgets, keys and standing approvals", async () => {
  const { desk, pay, giveOrder, tryToPay } = await openTrials();
  const viewer = desk.store.visibleTo({ person: 'zoe', owned: [] });
  const tryBoth = async () => [
    await tryToPay({ invoice: 'A', amount: 400 }, viewer),
    await tryToPay({ invoice: 'B', amount: 900 }, viewer),
  ];
  const before = await tryBoth();

  await pay({ invoice: 'A', amount: 400 });
  await giveOrder('grant');

  expect(await tryBoth()).toEqual(before);
  expect(before).toMatchObject([{ outcome: 'runs', unchecked: ['pipeline', 'hidden'] }, { outcome: 'asks' }]);
});
