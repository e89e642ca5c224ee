import { expect, it } from 'vitest';
import type { LedgerEntry } from '../../../src/contract/ledger.ts';
import { addHole, omitIncompleteItems } from '../../../src/policy/plan/holes.ts';
import { readPlannedSteps } from '../../../src/policy/plan/planned-before.ts';
import type { RecordedStep } from '../../../src/policy/plan/state.ts';

const HOLES = new Map([['a', addHole([], { sender: 'turn', proposalId: '9', historyEventId: 9 })]]);

/** Takes steps such as `backup:a`, and marks those with a warning. */
function omit(plan: string, session?: string): string {
  const steps = plan.split(' ').map((title) => {
    const [kind, item] = title.split(':');
    return { step: { title, item, session, action: { kind }, warnings: [] } } as unknown as RecordedStep;
  });
  return omitIncompleteItems(steps, HOLES)
    .map(({ step }) => step.title + '!'.repeat(step.warnings.length))
    .join(' ');
}

it.each([
  ['mail:a mail:b mark:b', 'mail:b mark:b'],
  ['backup:a backup:b delete:a delete:b', 'backup:b delete:b'],
  ['backup:a delete:orders', 'backup:a! delete:orders'],
  ['stop:a backup:a report start:a', 'stop:a backup:a! report'],
  ['report mail:a', 'report'],
  ['stop:a copy:a stop:b', 'stop:a copy:a! stop:b'],
])('of %s, the incomplete item a leaves %s', (plan, kept) => {
  expect(omit(plan)).toBe(kept);
});

it('keeps the step of an incomplete item that may have changed a session', () => {
  expect(omit('open:a open:b open:a', 'crm')).toBe('open:a! open:b');
});

it("adds the steps that a list's earlier refusals have named to those of a refusal", () => {
  const bodies = [
    { list: '1/0', plannedBefore: ['one'] },
    { list: '1/0' },
    { list: '1/0', plannedBefore: ['two'] },
    { list: '1/1', plannedBefore: ['three'] },
    { plannedBefore: ['four'] },
    {},
  ];
  const entries = bodies.map((body, index) => ({ type: 'proposal.refused', entryId: String(index), body }));

  expect([...readPlannedSteps(entries as unknown as LedgerEntry[]).values()]).toEqual([
    ['one'],
    ['one'],
    ['one', 'two'],
    ['three'],
    ['four'],
    [],
  ]);
});
