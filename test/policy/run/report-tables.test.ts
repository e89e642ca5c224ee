import { expect, it } from 'vitest';
import type { RunReport } from '../../../src/contract/run/run.ts';
import { createReportTables } from '../../../src/policy/run/report-tables.ts';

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
