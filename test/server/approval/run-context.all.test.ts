import { randomUUID } from 'node:crypto';
import { DefaultQueryExecutor } from 'kysely';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readRunContext } from '../../../src/activities/approval/run-context.ts';
import { actionWorkflowId, agentWorkflowId } from '../../../src/contract/ids.ts';
import { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import type { Store } from '../../../src/store/open.ts';
import { anAgentInput, closesItem, openedAgent } from '../../support/agent-record.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { PageWorld } from '../../support/page-world.ts';
import { RequestOnStore } from '../../support/requests.ts';

/** Opens the request of an action that the run's agent has proposed. */
async function propose(store: Store, run: string): Promise<RequestOnStore> {
  const id = agentWorkflowId(run, 'work');
  await store.agents.getOrCreate(id, { run, agent: 'worker-1' }, () => openedAgent({ ...anAgentInput(), runId: run }));
  const draftId = randomUUID();
  const request = aDispatch(`https://example.org/${draftId}`, { draftId, run, stage: 'work', agent: 'worker-1' });
  await store.agents.judgeProposalOnce(id, closesItem({ id: draftId, action: request.action }), (agent) => ({
    answer: { outcome: 'accepted', draftId },
    request,
    changed: new AgentLifecycle(agent),
  }));
  const opened = new RequestOnStore(store, { trustNamespace: true }, actionWorkflowId(draftId));
  await opened.open(request, 'action');
  return opened;
}

async function readContext(store: Store, { requestId }: RequestOnStore) {
  return readRunContext((await store.requests.get(requestId))!.state, store);
}

describeOnEachDatabase("a request's run", (fresh) => {
  it('takes no more queries with 200 actions than with two', async () => {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    const cookie = await world.signIn('ana');
    const queries = vi.spyOn(DefaultQueryExecutor.prototype, 'executeQuery');
    onTestFinished(() => queries.mockRestore());
    const showRunOf = async (actions: number) => {
      for (let count = 1; count < actions; count++) await propose(world.store, `run-${actions}`);
      const { requestId } = await propose(world.store, `run-${actions}`);
      // The first page of a session also fills caches.
      await world.get(`/requests/${requestId}`, cookie);
      queries.mockClear();
      const html = await (await world.get(`/requests/${requestId}`, cookie)).text();
      return { html, queries: queries.mock.calls.length };
    };
    const [small, large] = [await showRunOf(2), await showRunOf(200)];

    expect(large.html).toContain('196 more');
    expect(small.queries).toBeGreaterThan(0);
    expect(large.queries).toBeLessThanOrEqual(small.queries);
  });

  it.each([
    ['Not needed', 'not_run'],
    ['Request changes: use the other address', undefined],
  ])('counts an action that was rejected with "%s" as %s', async (reason, problem) => {
    const store = await openFresh(fresh);
    await (await propose(store, 'run')).decide({ by: 'ana', verdict: 'reject', reason });

    expect((await readContext(store, await propose(store, 'run')))?.actions).toMatchObject([{ problem }]);
  });

  it('includes a proposal that was refused before it became an action', async () => {
    const store = await openFresh(fresh);
    const own = await propose(store, 'run');
    await store.agents.update(agentWorkflowId('run', 'work'), (changing) =>
      changing.addFact('proposal.refused', { action: closesItem().action, reason: 'Out of scope.' }),
    );

    expect((await readContext(store, own))?.actions).toMatchObject([{ problem: 'not_run', error: 'Out of scope.' }]);
  });

  it('includes the actions of the run that it restarts, and of no other', async () => {
    const store = await openFresh(fresh);
    const [first, own] = [await propose(store, 'first'), await propose(store, 'again')];
    await propose(store, 'other');
    await store.agents.update(agentWorkflowId('again', 'work'), (changing) =>
      changing.addFact('run.started', { continues: { of: 'first', from: 'work' } }),
    );

    expect((await readContext(store, own))?.actions).toMatchObject([{ id: first.requestId }]);
  });
});
