import { expect, it } from 'vitest';
import { compareWithEarlier } from '../../../src/activities/plan/compare-earlier.ts';
import type { PastAction } from '../../../src/policy/agent/earlier-actions.ts';
import { MAX_LIST_BYTES } from '../../../src/policy/plan/limits.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';

it('only a step whose similar action has no room in the request asks', async () => {
  const { plan, desk } = await openPaymentRuns({ kind: { key: undefined } });
  const vendors = ['acme', 'globex'];
  const run = await plan(vendors.map((vendor, index) => invoice(10 + index, { vendor })));
  const steps = run.steps.map((step) => ({ step, proposalName: '', actionId: step.digest, duplicateOf: [] }));
  const recorded = steps.map((each) => ({
    ...each,
    sender: '',
    proposalId: '',
    gists: [],
    isRepeatable: false,
    needsReason: false,
  }));
  const actions = vendors.map((vendor): PastAction => ({
    actionId: vendor,
    action: invoice(5, { vendor }),
    status: 'completed',
    agentId: 'earlier',
    isStep: true,
  }));
  const list = { objective: '', steps, earlier: [], needsReason: false };
  const compare = (padding: number) =>
    compareWithEarlier({ ...list, objective: 'x'.repeat(padding) }, recorded, { actions, plans: [] }, desk.store);
  const ownBytes = JSON.stringify({ ...list, steps: run.steps }).length;

  expect((await compare(0)).steps.map(({ mayRepeat }) => mayRepeat)).toEqual([undefined, undefined]);
  // This leaves room for each step's mark, and for one title.
  const full = await compare(MAX_LIST_BYTES - ownBytes - 330);
  expect(full.moreEarlier).toEqual([{ kind: 'pay_invoice', count: 1 }]);
  expect(full.steps.map(({ step }) => step.asks?.code)).toEqual(['ran_before', undefined]);
});
