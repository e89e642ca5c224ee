import { expect, it, vi } from 'vitest';
import { showTranscript } from '../../src/display/run/show-transcript.ts';
import type { RunRecord } from '../../src/policy/run/record.ts';
import { by, invoice, openPaymentRuns } from '../activities/plan/payment-run.ts';
import { withClockAhead } from '../support/clock-ahead.ts';

it("withholds the turn after an escalated plan from that level's approvers, until it can lead to no other plan", async () => {
  const { plan, desk } = await openPaymentRuns();
  const { store } = desk;
  const escalation = [{ afterSeconds: 60, to: [{ id: 'ben' }] }];
  const run = await plan([invoice(1)], { plan: { ...by('lea'), escalation } });
  await withClockAhead(3_600_000, () => run.vote('ben'));
  const { runId, planId } = run;
  const parts = [planId, 'next'].map((requestId) => ({ stage: 'pay', requestId }));
  vi.spyOn(store.transcripts, 'listParts').mockResolvedValue(parts);
  const listEntries = vi.spyOn(store.transcripts, 'listEntries');
  const listShown = async (person: string, state: Partial<RunRecord>) => {
    vi.spyOn(store.runs, 'get').mockResolvedValue({ runId, ...state } as RunRecord);
    await showTranscript(runId, person, { store, operators: [{ id: 'gus' }], auditors: undefined });
    return listEntries.mock.lastCall?.[0].requestIds;
  };

  expect(await listShown('lea', {})).toEqual([planId, 'next']);
  expect(await listShown('ben', {})).toEqual([planId]);
  expect(await listShown('ben', { endedAt: '2020-01-01T00:00:00.000Z' })).toEqual([planId, 'next']);
});
