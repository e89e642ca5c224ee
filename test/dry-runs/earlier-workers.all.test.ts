import { expect, it } from 'vitest';
import { migrate } from '../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../src/store/database/migrations.ts';
import { openDatabase } from '../../src/store/open.ts';
import { describeOnEachDatabase } from '../support/databases.ts';

// A worker of 0.9.0 names these columns whenever it creates or changes a run or an agent.
const WRITES = [
  `insert into runs (id, workflow_id, execution, version, last_call, last_answer, request, pipeline, status, started_at, state)
    values ('audit.dry', 'run/audit.dry', '', 1, '', 'null', '{}', 'audit', 'running', '2020', '{}')`,
  `insert into agents (id, run, agent, stage, phase, status, version, last_change, state, started_at, is_halted)
    values ('agent/audit.dry/work', 'audit.dry', 'audit', 'work', 'PLAN', 'RUNNING', 1, '', '{}', '2020', 0)`,
  `update runs set version = 2, last_call = 'a'`,
  `update agents set version = 2, last_change = 'a'`,
];

describeOnEachDatabase('the migration for dry runs', (fresh) => {
  it('keeps a running worker of 0.9.0 from changing runs and agents, and leaves its runs real', async () => {
    const database = await fresh({ isEmpty: true });
    const older = await openDatabase(database.location);
    await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0062')));
    await older.close();
    for (const statement of WRITES) await database.execute(statement);

    const store = await database.open();
    await store.migrate();

    for (const statement of WRITES) await expect(database.execute(statement)).rejects.toThrow(/last_c(all|hange)/);
    expect(await store.runs.isDry('audit.dry')).toBe(false);
    expect(await store.runs.countOpen({ pipeline: 'audit', isDry: false })).toBe(1);
    expect((await store.trust.readTrackRecord('audit')).runs).toBe(1);
  });
});
