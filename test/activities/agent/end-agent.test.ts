import { expect, it } from 'vitest';
import { ensureAgentRecord, ensureAgent } from '../../../src/agent-runtime/agent-record.ts';
import { createEndAgentActivities } from '../../../src/activities/agent/end-agent.ts';
import type { AgentOutcome } from '../../../src/contract/agent/agent.ts';
import type { AgentEndReason } from '../../../src/contract/agent/next.ts';
import { RunLifecycle } from '../../../src/policy/run/run-lifecycle.ts';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { createRunRecord } from '../../../src/policy/run/record.ts';
import type { Store } from '../../../src/store/open.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { anAgentInput } from '../../support/agent-record.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';

const ID = 'agent/run-1/work';

function end(store: Store, why: AgentEndReason): Promise<AgentOutcome> {
  const call = createActivityEnvironment({ workflowExecution: { workflowId: ID, runId: 'first' } });
  return call.run(() => createEndAgentActivities({ store }).endAgent(why));
}

describeOnSqlite('an agent that is cancelled', (fresh) => {
  it('is revoked if its run was revoked, in the name of the same operator', async () => {
    const store = await openFresh(fresh);
    const admitted = validateRunRequest(aRunRequest([anAgentStage()]), 'run-1');
    if (!admitted.ok) throw new Error('The run was not admitted.');
    const name = { runId: 'run-1', workflowId: 'run/run-1', execution: 'first' };
    const run = createRunRecord(name, admitted, new Date().toISOString());
    const keep = (call: string, work: (changing: RunLifecycle) => void) =>
      store.runs.upsert({ id: 'run-1', call, seen: Infinity, nowMs: Date.now() }, (there) => {
        const changing = new RunLifecycle(there ?? run, Date.now(), () => 'request-1');
        work(changing);
        return { run: changing.run, facts: changing.facts, answer: null };
      });
    await keep('start', (changing) => changing.advance());
    await ensureAgent(ID, store);
    await keep(
      'revoke',
      (changing) => void changing.beginStoppingRun({ as: 'revoked', by: 'gus', reason: 'it went astray' }),
    );

    expect(await end(store, { error: 'The run was cancelled.' })).toMatchObject({ status: 'REVOKED' });
    expect(await store.agents.get(ID)).toMatchObject({ revocation: { by: 'gus', reason: 'it went astray' } });
  });

  it('is revoked if its machine was lost while it worked, and fails otherwise', async () => {
    const ends = await Promise.all(
      [true, false].map(async (fellSilent) => {
        const store = await openFresh(fresh);
        await ensureAgentRecord(ID, anAgentInput(), store);
        const { status, error } = await end(store, { error: 'No sign of life.', fellSilent });
        return [status, error, (await store.ledger.listEntries({ type: 'violation' })).map(({ body }) => body['type'])];
      }),
    );

    expect(ends).toEqual([
      ['REVOKED', expect.any(String), ['HEARTBEAT_TIMEOUT']],
      [
        'FAILED',
        'No sign of life. Mandate restarts only agents that may run twice (repeatable: true in the pipeline). For other agents, start a new run.',
        [],
      ],
    ]);
  });

  it('has one violation, even if the worker that ends it is restarted', async () => {
    const store = await openFresh(fresh);
    await ensureAgentRecord(ID, anAgentInput(), store);
    const lost = { error: 'No sign of life.', fellSilent: true };
    const listProposedDrafts = () => Promise.reject(new Error('restarted'));
    await expect(end({ ...store, agents: { ...store.agents, listProposedDrafts } }, lost)).rejects.toThrow('restarted');

    expect(await end(store, lost)).toMatchObject({ status: 'REVOKED' });
    expect(await store.ledger.listEntries({ type: 'violation' })).toHaveLength(1);
  });
});
