import type { NextAgentStep } from '../../contract/agent/next.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import { createTurn } from '../../policy/agent/next.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { isFinalStatus } from '../../policy/dispatch/draft-state.ts';
import { listSetAside, resolveSetAside } from '../../policy/plan/failed-items.ts';
import { findCurrentStep } from '../../policy/plan/progress.ts';
import type { Store } from '../../store/open.ts';
import { signalToContinue } from '../run/continue-run.ts';
import type { AgentChange } from './await-recheck.ts';

/**
 * Tells `agentRun` to stop waiting for a step that is set aside. Each lookup of the outcome calls this, so a lost signal
 * only delays the other items.
 */
export async function wakePlan(
  draftId: string,
  { agents, requests }: Pick<Store, 'agents' | 'requests'>,
): Promise<void> {
  const draft = (await requests.get(draftId))?.state.draft;
  if (draft?.isSetAside !== true || draft.status !== 'needs_reconciliation') return;
  const agent = await agents.findProposingAgent(draftId);
  if (agent === undefined || findCurrentStep(agent)?.actionId !== draftId) return;
  await signalToContinue(agentWorkflowId(agent.spec.runId, agent.spec.stage.name));
}

/** Records what became of the steps that a plan has set aside. Until all of that is known, returns the one to wait for. */
export async function awaitSetAside(
  id: string,
  agent: AgentRecord,
  store: Pick<Store, 'agents'>,
): Promise<AgentRecord | Extract<NextAgentStep, { do: 'await outcome' }>> {
  if (listSetAside(agent).length === 0) return agent;
  const { unknownId: draftId, record } = await readSetAside(id, agent, store);
  if (draftId === undefined) return store.agents.update(id, record);
  return { do: 'await outcome', draftId, turn: createTurn(agent, 'EXECUTE') };
}

/** Returns the change that records the known outcomes, and the first step that has none. */
export async function readSetAside(
  id: string,
  agent: AgentRecord,
  { agents }: Pick<Store, 'agents'>,
): Promise<{ readonly unknownId: string | undefined; readonly record: AgentChange }> {
  const draftIds = listSetAside(agent).map(({ actionId }) => actionId);
  const actions = draftIds.length === 0 ? [] : await agents.listAcceptedProposals(id, { draftIds });
  const known = actions.filter(({ status }) => isFinalStatus(status));
  return {
    unknownId: draftIds.find((each) => !known.some(({ draftId }) => draftId === each)),
    record(changing) {
      for (const { draftId, status } of known) resolveSetAside(changing, draftId, status === 'completed');
    },
  };
}
