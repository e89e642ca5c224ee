import { expect, it } from 'vitest';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const BROKEN = { status: 'failed', run: 'failed', error: 'It broke.' } as const;

const DOWNGRADE = [
  'drop index runs_continuing',
  'drop index runs_failed',
  'alter table runs drop column has_failed',
  'alter table runs drop column continues',
  "create index runs_failed on runs (started_at, id) where status = 'failed' or has_failed_action = 1",
  "delete from mandate_migrations where name = '0075_run_ends'",
];

describeOnEachDatabase('the runs of 0.9.0', (fresh) => {
  it('are listed as failed, and link to their continuations, after the upgrade', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    for (const [id, end] of Object.entries({
      broken: BROKEN,
      rejected: { ...BROKEN, endCause: 'rejected' as const },
    })) {
      const run = new RunOnStore(store, id);
      await run.open(aRunRequest([anAgentStage()]));
      await run.end({ 'stages[0]': end });
    }
    await new RunOnStore(store, 'again').open({ of: 'broken', from: 'work', requester: 'gus' });
    for (const statement of DOWNGRADE) await database.execute(statement);

    await store.migrate();

    expect(await store.runs.listRuns({ only: 'failed', limit: 10 })).toMatchObject([
      { runId: 'broken', continuedAs: 'again' },
    ]);
    expect(await store.runs.getState('rejected')).not.toHaveProperty('continuedAs');
  });
});
