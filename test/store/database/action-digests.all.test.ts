import { expect, it } from 'vitest';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';

const [BEFORE, START, AFTER] = ['01', '02', '03'].map((day) => `2020-01-${day}T00:00:00.000Z`);

const ACTIONS = [
  { id: 'earlier', status: 'completed', settledAt: BEFORE },
  { id: 'paid', status: 'completed', settledAt: AFTER },
  { id: 'failed', status: 'completed_with_error', settledAt: AFTER },
  { id: 'unknown', status: 'needs_reconciliation' },
  { id: 'waiting', status: 'pending' },
  // Nothing would ever remove this one from the index.
  { id: 'keyed', status: 'pending', key: 'k' },
];

describeOnEachDatabase('the actions of 0.9.0', (fresh) => {
  it('count after the upgrade if they overlap with a waiting run', async () => {
    const database = await fresh({ isEmpty: true });
    const older = await openDatabase(database.location);
    await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0062')));
    await older.close();
    for (const { id, status, settledAt, key } of ACTIONS) {
      const draft = { request: { run: `run-${id}` }, status, digests: ['d'], key };
      const state = JSON.stringify({ requestId: id, draft });
      await database.execute(`insert into requests
        (id, workflow_id, execution, version, given, last_call, last_answer, state, created_at, run, status, ended)
        values ('${id}', 'action/${id}', 'e', 1, 'g', 'c', 'null', '${state}', '${BEFORE}', 'run-${id}', '${status}', ${settledAt ? 1 : 0})`);
      if (settledAt === undefined) continue;
      await database.execute(`insert into effect_claims
        (draft_id, digest, kind, run, agent, worker, claimed_at, due_at, draft, signature, settled_at, outcome)
        values ('${id}', 'd', 'pay', 'run-${id}', 'clerk', 'w', '${BEFORE}', '${BEFORE}', '{}', 's', '${settledAt}', '${status}')`);
    }

    const store = await database.open();
    await store.migrate();
    await store.ledger.append([{ entryId: 's', run: 'own', agent: null, type: 'run.started', time: START!, body: {} }]);

    const agent = { spec: { runId: 'own' } } as AgentRecord;
    const found = await store.identicalActions.map([{ actionId: 'step', digests: ['d'], inputs: 'i' }], agent);
    expect(
      found
        .get('step')!
        .map(({ run }) => run)
        .toSorted(),
    ).toEqual(['run-paid', 'run-unknown', 'run-waiting']);
  });
});
