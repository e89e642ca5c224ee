import { expect, it } from 'vitest';
import { DraftStatus } from '../../../src/contract/dispatch/dispatch.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';

const TIME = '2026-01-01T00:00:00.000Z';

const RUNS = [
  ...DraftStatus.options.map((action) => ({ id: action, status: 'completed', actions: [action] })),
  { id: 'retried', status: 'completed', actions: ['completed_with_error', 'completed'] },
  { id: 'idle', status: 'completed', actions: [] },
  ...['running', 'cancelled', 'failed'].map((status) => ({
    id: `run-${status}`,
    status,
    actions: ['completed_with_error'],
  })),
];

function insertRun(id: string, status: string): string {
  const endedAt = status === 'running' ? 'null' : `'${TIME}'`;
  return `insert into runs (id, workflow_id, execution, version, last_call, last_answer, request, pipeline, status, started_at, ended_at, state)
    values ('${id}', 'run/${id}', 'e', 1, 'c', 'null', '{}', 'p', '${status}', '${TIME}', ${endedAt}, '{"stages":[]}')`;
}

function insertAction(id: string, status: string, run?: string): string {
  return `insert into requests (id, workflow_id, execution, version, given, last_call, last_answer, state, created_at, run, status, ended)
    values ('${id}', 'action/${id}', 'e', 1, 'g', 'c', 'null', '{}', '${TIME}', ${run ? `'${run}'` : 'null'}, '${status}', 1)`;
}

describeOnEachDatabase('a run of 0.6.0', (fresh) => {
  it('is listed as failed after the upgrade if it completed with a failed action', async () => {
    const database = await fresh({ isEmpty: true });
    const older = await openDatabase(database.location);
    await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0059')));
    await older.close();
    for (const { id, status, actions } of RUNS) {
      await database.execute(insertRun(id, status));
      for (const action of actions) await database.execute(insertAction(`${id}-${action}`, action, id));
    }
    await database.execute(insertAction('without-run', 'completed_with_error'));

    const store = await database.open();
    await store.migrate();

    const failed = await store.runs.listRuns({ only: 'failed', limit: 50 });
    expect(Object.fromEntries(failed.map(({ runId, hasFailedAction = false }) => [runId, hasFailedAction]))).toEqual({
      completed_with_error: true,
      terminal_unrecoverable: true,
      retried: true,
      'run-failed': false,
    });
    expect(await store.runs.countRunsByFilter({})).toMatchObject({ all: RUNS.length, failed: 4 });
  });
});
