import { expect, it } from 'vitest';
import { openPayables } from '../../support/payables.ts';

it.each([
  [{}, undefined],
  [{ balance: 0 }, true],
])("an action's request with the context %j has facts: %s", async (context, hasFacts) => {
  const rules = 'version: 2\nask: [{ tool: pay_invoice, approvers: [lea] }]';
  const { pay, readRequest } = await openPayables({ rules, kind: { context: () => context } });

  const request = await readRequest(await pay({ amount: 9 }));

  expect(request?.context).toHaveProperty('rule');
  expect(request?.context['hasFacts']).toBe(hasFacts);
});
