import { expect, it } from 'vitest';
import { ensureAgentRecord } from '../../../src/agent-runtime/agent-record.ts';
import type { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import { createDatabase } from '../../../src/store/database/database.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openPostgresql } from '../../../src/store/database/postgresql.ts';
import { openSqlite } from '../../../src/store/database/sqlite.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { anAgentInput } from '../../support/agent-record.ts';
import { anAgentStage } from '../../support/pipelines.ts';

const ID = 'agent/run-1/work';

describeOnEachDatabase('a finding', (fresh) => {
  it('stops its whole run until people decide', async () => {
    const store = await openFresh(fresh);
    const { agent } = anAgentStage();
    const overseer = { approvers: [{ id: 'ana' }] };
    await ensureAgentRecord(ID, anAgentInput({ agent: { ...agent, budget: { overseer } } }), store);
    const change = (work: (changing: AgentLifecycle) => void) =>
      store.agents.update(ID, (changing) => {
        work(changing);
      });
    await change((changing) => {
      changing.enterPhase('PREFLIGHT');
      changing.beginWork();
      changing.handleFinding({ title: 'a password' });
    });
    const stop = await store.claims.findStopOfEffects({ run: 'run-1', agent: 'another' });
    await change((changing) => changing.applyApproval({}, ['ana'], 'request-2'));

    expect(stop).toEqual({ kind: 'finding', by: 'worker-1' });
    expect(await store.claims.findStopOfEffects({ run: 'run-1', agent: 'another' })).toBeUndefined();
  });

  it('still stops its run after an upgrade', async () => {
    const database = await fresh({ isEmpty: true });
    const { location } = database;
    const older = createDatabase(
      'url' in location ? await openPostgresql(location.url) : await openSqlite(location.file),
    );
    await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0016')));
    await older.close();
    // What JSON can hold and PostgreSQL cannot: a NUL and half of a surrogate pair.
    const note = String.raw`\u0000 \\u0000 \ud800 \"asking\":{\"about\":\"finding\"}`;
    const insert = (run: string, asking: string): Promise<void> =>
      database.execute(`insert into agents (id, run, agent, stage, phase, status, version, last_change, state, started_at, is_halted)
        values ('agent/${run}/work', '${run}', 'finder', 'work', 'PLAN', 'PAUSED', 1, '', '{"note":"${note}"${asking}}', '2026-01-01', 0)`);
    const finding = ',"asking":{"title":"a password","about":"finding"}';

    await insert('before', finding);
    await insert('plan', ',"asking":{"about":"plan"}');
    const store = await database.open();
    await store.migrate();

    const stopOf = (run: string) => store.claims.findStopOfEffects({ run, agent: 'another' });
    expect(await stopOf('before')).toEqual({ kind: 'finding', by: 'finder' });
    expect(await stopOf('plan')).toBeUndefined();
  });
});
