import { expect, it } from 'vitest';
import { processProposal } from '../../../src/policy/agent/proposal.ts';
import { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import type { Agents } from '../../../src/store/agent/agents.ts';
import { anAgentInput, closesItem, openedAgent } from '../../support/agent-record.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

const WHO = { run: 'run-1', agent: 'worker-1' };
const ID = 'agent/run-1/work';

async function openWorking(agents: Agents, id = ID): Promise<AgentRecord> {
  await agents.getOrCreate(id, WHO, (others) => openedAgent(anAgentInput(), others));
  return agents.update(id, (changing) => {
    changing.enterPhase('PREFLIGHT');
    changing.beginWork();
  });
}

const propose = (agents: Agents, draftId: string, overrides = {}) =>
  agents.judgeProposalOnce(ID, closesItem(overrides), (agent) => {
    const changed = new AgentLifecycle(agent);
    return { ...processProposal(changed, closesItem(overrides), draftId), changed };
  });

describeOnEachDatabase('agents', (fresh) => {
  it('are created once by concurrent calls', async () => {
    const { agents, ledger } = await openFresh(fresh);
    const open = (requestId: string) =>
      agents.getOrCreate(ID, WHO, (others) => AgentLifecycle.createForNewAgent(anAgentInput(), requestId, others));
    const opened = await Promise.all([open('one'), open('two'), open('three')]);

    expect(new Set(opened.map(({ requestId }) => requestId)).size).toBe(1);
    expect(await ledger.listEntries()).toMatchObject([{ type: 'phase.entered', agent: 'worker-1' }]);
  });

  it('get the records of the same agent from other stages', async () => {
    const { agents } = await openFresh(fresh);
    await openWorking(agents);
    await agents.update(ID, (changing) => changing.recordFirstRevocation({ by: 'gus', reason: 'enough' }));
    const next = await agents.getOrCreate('agent/run-1/next', WHO, (others) => openedAgent(anAgentInput(), others));

    expect(next.revocation).toEqual({ by: 'gus', reason: 'enough' });
  });

  it('judge each proposal once per proposal id', async () => {
    const { agents, ledger } = await openFresh(fresh);
    await openWorking(agents);
    const answers = await Promise.all(['draft-1', 'draft-2', 'draft-3'].map((draftId) => propose(agents, draftId)));
    const draftId = (await agents.listProposedDrafts(ID))[0]?.draftId ?? '';
    const another = await propose(agents, 'draft-4', {
      action: { kind: 'ledger_done', target: { item: 'two' }, payload: {} },
    });

    expect(answers).toEqual(Array.from({ length: 3 }, () => ({ outcome: 'accepted', draftId })));
    expect((await agents.findAcceptedProposal(draftId))?.request).toMatchObject({
      draftId,
      action: closesItem().action,
    });
    expect(another).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('with this id') });
    const accepted = (await ledger.listEntries()).filter(({ type }) => type === 'proposal.accepted');
    expect(accepted).toHaveLength(1);
  });

  it('keep concurrent changes', async () => {
    const { agents } = await openFresh(fresh);
    await openWorking(agents);
    const tell = (_: unknown, plan: number) =>
      agents.update(ID, (changing) => changing.receiveInstructions([`plan-${plan}`]));
    await Promise.all(Array.from({ length: 10 }, tell));

    expect((await agents.get(ID))?.acknowledged).toHaveLength(10);
  });
});
