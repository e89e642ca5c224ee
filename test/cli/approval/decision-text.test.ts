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

it("lists a call's values for a person, and not for a script", () => {
  const item = { ...anInboxItem(), status: 'approved' } as const;
  const values = [{ path: 'sql', label: 'SQL', text: 'DELETE FROM customers' }];
  const after = { item, call: { name: 'Execute SQL', values, facts: [], warnings: [] } };
  const decision = {
    requestId: 'q1',
    verdict: 'approve',
    status: 'approved',
    by: 'lea',
    requestsChanges: false,
    after,
  } as const;

  expect(acceptedDecisionText(decision, [])).toBe('Approved by lea: Execute SQL');
  expect(acceptedDecisionText({ ...decision, showsSummary: true }, [])).toBe(
    'Approved by lea: Execute SQL\n  SQL: DELETE FROM customers',
  );
});
