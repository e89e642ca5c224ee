import { expect, it } from 'vitest';
import { acceptedDecisionText } from '../../../src/cli/approval/decision-text.ts';
import { anInboxItem } from '../../support/inbox-items.ts';
import { aPlanStep } from '../../support/page-plan.ts';

it('names the approved steps that may depend on a skipped one', () => {
  const steps = ['Open Anna', 'Click Close'].map((title) =>
    aPlanStep(title, 'browser/act', {}, { session: 'browser' }),
  );
  const payload = { exact: true, objective: 'Close an account', plan: {}, steps, skip: [1], earlier: [] };
  const item = { ...anInboxItem(), status: 'approved', action: { kind: 'plan', target: {}, payload } } as const;
  const decision = { requestId: item.requestId, verdict: 'approve', status: 'approved', by: 'lea' } as const;

  const text = acceptedDecisionText({ ...decision, requestsChanges: false, after: { item, call: undefined } }, []);

  expect(text).toMatch(/step 2 .*may depend on step 1/);
});
