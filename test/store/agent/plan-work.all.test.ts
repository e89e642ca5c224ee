import { expect, it } from 'vitest';
import { agentWorkflowId, approvalWorkflowId } from '../../../src/contract/ids.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { preparePlanRequest } from '../../support/page-plan.ts';
import { PageWorld } from '../../support/page-world.ts';

describeOnEachDatabase("the work behind a stage's plans", (fresh) => {
  it("has the agent, its own plans and its run's open actions, but not another program's plan", async () => {
    const store = await openFresh(fresh);
    const world = new PageWorld(store);
    await world.people('ana');
    const request = await preparePlanRequest(store, 'own', {}, 'run-1');
    await world.ask(request, approvalWorkflowId('own'));
    await world.ask(request, approvalWorkflowId('imitation'));
    const actionId = await world.propose({ run: 'run-1' });
    await world.propose({ run: 'run-2' });
    const id = agentWorkflowId('run-1', 'work');

    const { agents, actions } = await store.agents.readPlanWork([id]);

    expect([...agents.keys()]).toEqual([id]);
    expect(actions.map(({ requestId }) => requestId)).toEqual([actionId]);
    expect(await store.agents.listPlanRequestIds('run-1', 'work')).toEqual(['own']);
    expect(await store.agents.listPlanRequestIds('run-1', 'other')).toEqual([]);
  });
});
