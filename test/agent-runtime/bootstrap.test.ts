import { expect, it } from 'vitest';
import { ensureAgentRecord } from '../../src/agent-runtime/agent-record.ts';
import { anAgentInput } from '../support/agent-record.ts';
import { describeOnEachDatabase } from '../support/databases.ts';
import { anAgentStage } from '../support/pipelines.ts';

const ID = 'agent/run-1/work';

describeOnEachDatabase('an agent at its start', (fresh) => {
  it('fails if its stage requires a higher tier, and explains how to get it', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const { agent } = anAgentStage();
    const opened = await ensureAgentRecord(ID, anAgentInput({ agent: { ...agent, tier: 'T3' } }), store);

    expect(opened.error).toMatch(
      /^Agent worker-1 cannot start: it has trust tier T1, but its stage needs T3.* mandate agents promote worker-1 T3 --reason TEXT$/,
    );
  });

  it('has the tier to which people promoted it until the promotion expires', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    await database.execute(
      `insert into trust (agent, tier, since, until, promoted_by) values
        ('now', 'T3', '2026-01-01T00:00:00.000Z', '2999-01-01T00:00:00.000Z', '["ana"]'),
        ('over', 'T3', '2026-01-01T00:00:00.000Z', '2026-01-02T00:00:00.000Z', '["ana"]')`,
    );

    expect(await store.trust.get('now')).toMatchObject({ tier: 'T3', promotion: { by: ['ana'] } });
    expect(await store.trust.get('over')).toEqual({ agent: 'over', tier: 'T1' });
    expect(await store.trust.get('new')).toEqual({ agent: 'new', tier: 'T1' });
  });
});
