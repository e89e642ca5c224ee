import { describe, expect, it } from 'vitest';
import { wordRunEnd } from '../../../src/activities/notification/run-end-wording.ts';
import { appliedPlanLines, missedWorkLines } from '../../../src/cli/run/progress-text.ts';
import type { DraftStatus } from '../../../src/contract/dispatch/dispatch.ts';
import type { RunReport } from '../../../src/contract/run/run.ts';
import { findMissedWork } from '../../../src/display/run/missed-work.ts';
import { createReportTables, MISSED_ITEMS } from '../../../src/display/run/report-tables.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import type { ActionRequest } from '../../../src/policy/approval/request-state.ts';
import type { ApprovedPlan } from '../../../src/policy/plan/state.ts';
import { viewAppliedPlans } from '../../../src/policy/run/applied-plan.ts';
import type { Viewer } from '../../../src/server/frame/frame.tsx';
import { AppliedPlans } from '../../../src/server/run/plan-progress.tsx';
import { MissedActions } from '../../../src/server/run/run-actions.tsx';
import { listReminders } from '../../support/long-plans.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';

const agent = { spec: { stage: { name: 'work' } } } as AgentRecord;

/** The plan only knows that step 3 returned an error and that step 42 was refused. The action has `status` by now. */
function aReport(status: DraftStatus, skip: number[] = []) {
  const steps = listReminders(250);
  const failures = [
    { step: 3, cause: 'failed', reason: 'It returned an error.' },
    { step: 42, cause: 'refused', reason: 'The rules deny it.' },
  ] as const;
  const actionIds = steps.map((_, index) => `action-${index + 1}`);
  const plan: ApprovedPlan = {
    requestId: 'plan',
    number: 1,
    steps,
    actionIds,
    skip,
    lastDone: 500,
    failures,
    missed: [3, 4, 42],
  };
  const draft = { status, digests: [], ...(status === 'completed_with_error' && { error: 'Mailbox full' }) };
  const action = { requestId: 'action-3', draft } as unknown as ActionRequest;
  const plans = viewAppliedPlans(agent, [plan], [action], () => undefined);
  const lists = { stages: [], effects: [], approvals: [], artifacts: [], violations: [], interventions: [] };
  return {
    ...lists,
    plans,
    pipeline: 'remind',
    status: 'failed',
    endedAt: '2020-01-01T00:00:00Z',
  } as unknown as Required<RunReport>;
}

const print = (report: Required<RunReport>) => missedWorkLines(findMissedWork(report), report.plans, String);

describe("what a plan with items didn't do", () => {
  it('is listed by item in the terminal, with the reason and what is done', () => {
    expect(print(aReport('completed_with_error'))).toEqual([
      'Not done:',
      '  “Cedar Labs 2”, step 3: Send mail: to billing2@example.org: failed (mandate show action-3): Mailbox full',
      '    Step 4, “Update customer: 2”: Left out after a problem with step 3',
      "  “Birch Dental 21”, step 42: Update customer: 21: didn't run: The rules deny it.",
      '    Step 41, “Send mail: to billing21@example.org”: Done',
    ]);
  });

  it('is listed by item in the report and in the notification', () => {
    const report = aReport('completed_with_error');
    const tables = createReportTables(report);

    expect(tables[0]).toMatchObject({ title: MISSED_ITEMS });
    expect(tables[0]?.rows.map(([item, , status]) => [item, status])).toEqual([
      ['Cedar Labs 2', 'Failed (Mailbox full)'],
      ['Birch Dental 21', "Didn't run (The rules deny it.)"],
    ]);
    expect(wordRunEnd(report)).toMatchObject({
      missed: 'Not done: “Cedar Labs 2”, “Birch Dental 21”.',
      lists: { 0: { lines: [expect.stringMatching(/Mailbox full.*Step 4/), expect.stringContaining('rules deny')] } },
    });
  });

  it("is listed by item on the run's page, which folds the steps that are done", () => {
    const { plans, ...run } = aReport('completed_with_error');
    const viewer = { isOperator: true } as Viewer;
    const render = (endedAt: string) => {
      const props = { missed: findMissedWork({ ...run, plans, effects: [], endedAt }), plans, viewer };
      const parts = [
        MissedActions({ ...props, titles: new Map() }),
        AppliedPlans({ ...props, rechecks: new Map(), effects: [] }),
      ];
      return readUnfoldedText(`<main>${parts.map(String).join('')}</main>`);
    };
    const [ended, open] = [render(run.endedAt), render('')];

    expect(ended).toMatch(
      /Not done “Cedar Labs 2”, step 3.*Step 4.*Left out.*“Birch Dental 21”, step 42.*deny.*Step 41/,
    );
    expect(open).toMatch(/248 of 250 items\) 3\. Send mail.* 42\. Update customer/);
    for (const text of [ended, open])
      expect(text.split('All 500 steps').map((part) => part.includes('billing9@'))).toEqual([false, true]);
  });

  it("doesn't claim that a step with an unknown outcome wasn't done", () => {
    expect(findMissedWork(aReport('needs_reconciliation'))).toMatchObject({
      heading: 'Not done, or not confirmed',
      named: [{ step: { number: 3, status: 'unknown' } }, { step: { number: 42 } }],
    });
  });

  it('only has the rest of an item whose step turned out to have happened', () => {
    expect(findMissedWork(aReport('completed')).named[0]).toMatchObject({
      step: { number: 4, status: 'not_started', cause: 'item_failed', leftOutAfter: 3 },
      others: [{ number: 3, status: 'done' }],
    });
  });

  it('names a half-done item before those that an approver left out', () => {
    const { named, counted } = findMissedWork(aReport('completed', [1, 2, 5, 6, 7, 8]));

    expect(named).toMatchObject([{ step: { number: 4 } }, { step: { number: 42 } }]);
    expect(counted).toHaveLength(3);
  });

  it('stands out among the steps of a long plan, whose others are joined', () => {
    const report = aReport('completed_with_error');
    const [heading, ...lines] = appliedPlanLines(report.plans[0]!, findMissedWork(report), []);

    expect(heading).toMatch(/497 of 500 done \(248 of 250 items\)$/);
    expect(lines.map((line) => /[\d–]+/.exec(line)?.[0])).toEqual(['1', '2', '3', '4', '5–41', '42', '43–500']);
  });
});
