import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { submitProposal } from '../../../../src/activities/agent/turn/proposals.ts';
import type { AgentRunInput } from '../../../../src/contract/agent/agent.ts';
import type { ProposalEvent } from '../../../../src/contract/agent/protocol.ts';
import { DispatchInput } from '../../../../src/contract/dispatch/dispatch.ts';
import { AgentLifecycle } from '../../../../src/policy/agent/agent-lifecycle.ts';
import { createProposalRefusal, type ProposalAnswer } from '../../../../src/policy/agent/proposal.ts';
import { TierRules } from '../../../../src/policy/agent/tier.ts';
import { createDraft } from '../../../../src/policy/dispatch/draft-state.ts';
import { EnforcementSettings } from '../../../../src/policy/enforcement/settings.ts';
import type { Store } from '../../../../src/store/open.ts';
import { anAgentInput, closesItem, openedAgent } from '../../../support/agent-record.ts';
import { describeOnSqlite, openFresh } from '../../../support/databases.ts';
import { BUILT_IN_HANDLERS, ENFORCEMENT } from '../../../support/enforcement.ts';
import { anInvoice } from '../../../support/payables.ts';
import { anAgentStage } from '../../../support/pipelines.ts';

const ID = 'agent/run-1/work';

type Deps = Parameters<typeof submitProposal>[4];
type Submit = (proposal?: ProposalEvent, deps?: Partial<Deps>) => Promise<ProposalAnswer>;

const refusal = (reason: RegExp): object => ({ outcome: 'refused', reason: expect.stringMatching(reason) });

describeOnSqlite('a proposal is refused', (fresh) => {
  /** Stores an agent in EXECUTE. */
  async function startAgent(spec: AgentRunInput = anAgentInput()): Promise<{ store: Store; submit: Submit }> {
    const store = await openFresh(fresh);
    await store.agents.getOrCreate(ID, { run: spec.runId, agent: spec.stage.agent.id }, () => {
      const opened = openedAgent(spec);
      opened.enterPhase('PREFLIGHT');
      opened.beginWork();
      return opened;
    });
    const deps = {
      store,
      enforcement: ENFORCEMENT,
      tierRules: TierRules.parse({}),
      workspaces: tmpdir(),
      startFolder: process.cwd(),
      hostEnv: {},
    };
    return {
      store,
      submit: (proposal = closesItem(), more = {}) => submitProposal(ID, spec, proposal, 'draft', { ...deps, ...more }),
    };
  }

  it('if a restore has recovered another action with its ID', async () => {
    const { store, submit } = await startAgent();
    const request = { ...DispatchInput.parse(anInvoice({ amount: 1 })), draftId: 'draft' };
    const draft = { ...createDraft(request, 0), status: 'completed' } as const;
    await store.requests.upsertRequest({ id: 'draft', call: 'restore', execution: '', given: '', nowMs: 0 }, () => ({
      state: { requestId: 'draft', workflowId: 'action/draft', createdAtMs: 0, draft },
      createCallerAnswer: () => null,
    }));

    expect(await submit()).toMatchObject({
      isNameTaken: true,
      earlier: { action: request.action, status: 'completed' },
    });
  });

  it('after 200 others in its stage', async () => {
    const { store, submit } = await startAgent();
    for (let count = 0; count < 200; count += 1) {
      await store.agents.judgeProposalOnce(ID, closesItem({ id: `earlier-${count}` }), (agent) => ({
        ...createProposalRefusal('Not now.'),
        changed: new AgentLifecycle(agent),
      }));
    }

    expect(await submit()).toMatchObject(refusal(/at most 200 proposals/));
    await submit(closesItem({ id: 'another' }));
    expect(await store.ledger.listEntries({ type: 'proposal.refused' })).toHaveLength(1);
  });

  it('if its agent was revoked in all runs, although its record does not say so yet', async () => {
    const { store, submit } = await startAgent();
    const order = { orderId: 'order-1', by: 'olga', reason: 'it loops', time: new Date().toISOString() };
    await store.trust.setRevoked({ ...order, agent: 'worker-1', order: 'revoke' });

    expect(await submit()).toMatchObject(refusal(/was stopped/));
  });

  it("outside the agent's trust tier", async () => {
    const { submit } = await startAgent();
    const tierRules = TierRules.parse({ environments: { production: [{ item: 'one' }] } });

    expect(await submit(closesItem(), { tierRules })).toMatchObject(refusal(/trust tier T1/));
  });

  it('outside the tier to which its stage limits the agent', async () => {
    const { submit } = await startAgent(anAgentInput({ agent: { ...anAgentStage().agent, tier: 'T0' } }));

    expect(await submit()).toMatchObject(refusal(/T0/));
  });

  it('outside the scope of its stage', async () => {
    const { submit } = await startAgent(anAgentInput({ scope: [{ item: 'two' }] }));

    expect(await submit()).toMatchObject(refusal(/outside the stage's scope/));
  });

  it('if a detector finds an identifier that the agent was never given', async () => {
    const { submit } = await startAgent();
    const settings = EnforcementSettings.parse({ policy: { high: 'DEFER', ceiling: 'DEFER' } });
    const action = { kind: 'ledger_done', target: { item: 'item-7001' }, payload: {} };

    expect(
      await submit(closesItem({ action }), { enforcement: { ...settings, handlers: BUILT_IN_HANDLERS } }),
    ).toMatchObject(refusal(/item-7001/));
  });
});
