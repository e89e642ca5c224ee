import { expect, it } from 'vitest';
import { newId } from '../../../src/lib/new-id.ts';
import { attachRunReport } from '../../../src/activities/notification/run-report.ts';
import { openSharedStore } from '../../support/databases.ts';

it('sends the report with the end of a run', async () => {
  const { store, close } = await openSharedStore();
  const run = `run-${newId()}`;
  const fact = (
    type: 'run.started' | 'draft.created' | 'effect.settled' | 'stage.ended' | 'run.ended',
    body: object,
  ) => ({
    entryId: `${run}/${type}`,
    run,
    agent: null,
    type,
    time: '2026-01-31T12:00:00.000Z',
    body: { ...body },
  });
  await store.ledger.append([
    fact('run.started', {
      pipeline: 'release',
      requester: 'gus',
      inputs: {},
      stages: [{ path: 'stages[0]', name: 'pack', kind: 'agent' }],
    }),
    fact('draft.created', { draftId: run, kind: 'open_ticket' }),
    fact('effect.settled', {
      draftId: run,
      kind: 'open_ticket',
      status: 'completed',
      receipt: { url: 'https://desk.example/7', title: 'Anna is ill' },
    }),
    fact('stage.ended', { path: 'stages[0]', stage: 'pack', name: 'pack', kind: 'agent', status: 'completed' }),
    fact('run.ended', { status: 'completed', stages: [{ path: 'stages[0]', status: 'completed' }] }),
  ]);
  const ended = { id: newId(), class: 'run_ended', run, agent: null, subject: run } as const;
  const notification = { ...ended, message: `Run ${run} has ended: completed.`, details: { status: 'completed' } };

  const told = await attachRunReport(notification, store);
  await close();

  expect(told.details['report']).toEqual([
    expect.stringContaining('Result: agent'),
    expect.stringContaining('https://desk.example/7'),
  ]);
  expect(JSON.stringify(told)).not.toContain('Anna');
  expect(told.wording?.runEnd).toMatchObject({ headline: 'Completed: release' });
  expect(told.message).toBe(notification.message);
});
