import { expect, it } from 'vitest';
import type { RunReport } from '../../../src/contract/run/run.ts';
import { createReportTables } from '../../../src/display/run/report-tables.ts';

it('a report lists decisions with approver, time and reason', () => {
  const at = '2026-03-01T09:00:00.000Z';
  const decisions = [
    { by: 'ana', verdict: 'approve', at },
    { by: 'ben', verdict: 'reject', at, reason: 'too early' },
  ];
  const report = {
    stages: [],
    effects: [],
    artifacts: [],
    violations: [],
    interventions: [],
    approvals: [{ requestId: 'q1', title: 'May it go on?', status: 'rejected', decisions }],
  } as unknown as RunReport;

  expect(createReportTables(report)).toMatchObject([
    { rows: [['May it go on?', 'rejected', 'ana; ben rejects: too early', `${at}; ${at}`]] },
  ]);
});

it('a report says in words what came of an action', () => {
  const effects = [
    { draftId: 'a1', kind: 'git_push', status: 'needs_reconciliation' },
    { draftId: 'a2', kind: 'git_push', status: 'completed_with_error', error: 'the remote is gone' },
  ];
  const report = { stages: [], approvals: [], artifacts: [], violations: [], interventions: [], effects };

  expect(createReportTables(report as unknown as RunReport)[0]?.rows).toEqual([
    ['a1', 'git_push: unknown outcome'],
    ['a2', 'git_push: failed (the remote is gone)'],
  ]);
});

function describeEffect(effect: object, approvals: readonly object[] = []): string | undefined {
  const effects = [{ draftId: 'a1', kind: 'pay', ...effect }];
  const report = { stages: [], artifacts: [], violations: [], interventions: [], approvals, effects };
  return createReportTables(report as unknown as RunReport).at(-1)?.rows[0]?.[1];
}

it.each([
  ['its plan is approved', { approvedIn: 'p1', step: 2 }, [], 'approved, not executed yet'],
  ['it needs no approval', {}, [], 'not executed yet'],
  ['its own request is open', {}, [{ requestId: 'a1', status: 'pending', decisions: [] }], 'waiting for a decision'],
])('a report says what an action waits for if %s', (_, effect, approvals, text) => {
  expect(describeEffect({ status: 'pending', ...effect }, approvals)).toBe(`pay: ${text}`);
});

it('a report gives a result as one line with its link', () => {
  const receipt = { number: 7, html_url: 'https://git.example/7', annotations: null, user: { login: 'ana' } };

  expect(describeEffect({ status: 'completed', receipt })).toBe(
    'pay: completed; Number: 7 (and 1 more field); at https://git.example/7',
  );
});
