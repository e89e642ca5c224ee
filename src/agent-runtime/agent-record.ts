import type { AgentOutcome, AgentRunInput, Revocation } from '../contract/agent/agent.ts';
import type { NextAgentStep } from '../contract/agent/next.ts';
import type { AgentTrust } from '../contract/agent/trust.ts';
import { parseAgentWorkflowId } from '../contract/ids.ts';
import { createFailure } from '../failures.ts';
import { AgentLifecycle } from '../policy/agent/agent-lifecycle.ts';
import { nextAgentStep, toAgentOutcome } from '../policy/agent/next.ts';
import { hasAgentEnded, type AgentRecord, type ProposedDraft } from '../policy/agent/record.ts';
import { tierRank } from '../policy/agent/tier.ts';
import { prepareStageInput } from '../policy/run/step.ts';
import type { Store } from '../store/open.ts';
import { newId } from '../lib/new-id.ts';

type AgentStore = Pick<Store, 'agents' | 'requests'>;

/**
 * Returns an agent's record. The first activity of an agent creates it from the running stage. Throws if no run is at
 * this stage.
 */
export async function ensureAgent(
  id: string,
  store: Pick<Store, 'agents' | 'principals' | 'runs'>,
): Promise<AgentRecord> {
  return (await store.agents.get(id)) ?? ensureAgentRecord(id, await requireInputOfRunningStage(id, store), store);
}

async function requireInputOfRunningStage(
  id: string,
  { principals, runs }: Pick<Store, 'principals' | 'runs'>,
): Promise<AgentRunInput> {
  const { runId, stage } = parseAgentWorkflowId(id);
  const run = await runs.get(runId);
  const begun = run?.stages.find(({ name, status }) => name === stage && status === 'running');
  const read = run && begun && prepareStageInput(run, begun);
  if (read?.ok === true && read.input !== undefined) {
    const isKey = (await principals.get(read.input.requester))?.kind === 'agent';
    return isKey ? { ...read.input, isRequesterKey: true } : read.input;
  }
  throw createFailure(
    'InvalidInput',
    `Agent ${id} cannot start: no run is at this agent's stage. Start a run with: mandate run PIPELINE`,
  );
}

export function ensureAgentRecord(id: string, spec: AgentRunInput, store: Pick<Store, 'agents'>): Promise<AgentRecord> {
  const requestId = newId();
  const name = { run: spec.runId, agent: spec.stage.agent.id };
  return store.agents.getOrCreate(id, name, (others, trust) => {
    const agent = AgentLifecycle.createForNewAgent(spec, requestId, others);
    enforceTrust(agent, trust);
    return agent;
  });
}

/** Stops an agent that is revoked, or whose stage needs a higher tier than it has. */
function enforceTrust(changing: AgentLifecycle, trust: AgentTrust): void {
  const { agent, tier } = trust;
  const { tier: wanted = tier } = changing.agent.spec.stage.agent;
  const revocation = toRevocation(trust);
  if (revocation !== undefined) changing.recordFirstRevocation(revocation);
  else if (tierRank(wanted) > tierRank(tier)) {
    changing.markAsFailing(
      `Agent ${agent} cannot start: it has trust tier ${tier}, but its stage needs ${wanted}. Lower the tier in the pipeline, or request a promotion with: mandate agents promote ${agent} ${wanted} --reason TEXT`,
    );
  }
}

/** Returns the revocation of an agent, with a reason that says how to reinstate the agent. */
export function toRevocation({ agent, revocation }: AgentTrust): Revocation | undefined {
  if (revocation === undefined) return undefined;
  const { by, reason, since } = revocation;
  const next = `Reinstate the agent with: mandate agents reinstate ${agent} --reason TEXT`;
  return { by, reason: `Agent ${agent} was revoked at ${since} (${reason}). ${next}` };
}

export async function requireAgentRecord(id: string, store: Pick<Store, 'agents'>): Promise<AgentRecord> {
  const agent = await store.agents.get(id);
  if (agent === undefined)
    throw createFailure(
      'RequestLost',
      `Agent ${id} not found: the database was restored from an older backup. Start a new run.`,
    );
  return agent;
}

/** Returns an agent's record and applies a revocation that arrived before the record existed. */
export async function applyPendingRevocation(id: string, store: Pick<Store, 'agents' | 'trust'>): Promise<AgentRecord> {
  return (await applyTrust(id, await requireAgentRecord(id, store), store)).agent;
}

/** Like {@link applyPendingRevocation}, for a record that the caller has just read. Also returns the agent's tier. */
export async function applyTrust(
  id: string,
  agent: AgentRecord,
  store: Pick<Store, 'agents' | 'trust'>,
): Promise<{ readonly agent: AgentRecord; readonly tier: AgentTrust['tier'] }> {
  const trust = await store.trust.get(agent.spec.stage.agent.id);
  const { tier } = trust;
  const revocation = toRevocation(trust);
  if (revocation === undefined) return { agent, tier };
  return { agent: await store.agents.update(id, (changing) => changing.recordFirstRevocation(revocation)), tier };
}

export async function getNextAgentStep(id: string, agent: AgentRecord, store: AgentStore): Promise<NextAgentStep> {
  return hasAgentEnded(agent)
    ? { do: 'end', outcome: await buildAgentOutcome(id, agent, store) }
    : nextAgentStep(agent, await store.agents.getUnapprovedList(agent));
}

export async function buildAgentOutcome(id: string, agent: AgentRecord, store: AgentStore): Promise<AgentOutcome> {
  const drafts = await store.agents.listProposedDrafts(id);
  const unanswered = agent.asking === undefined ? [] : [agent.requestId];
  return toAgentOutcome(agent, drafts, await wouldTimeoutCancelRun([...unanswered, ...expiredDraftIds(drafts)], store));
}

/** The error of an agent whose run was cancelled by a timeout. */
export const NOBODY_DECIDED =
  'The run was cancelled, because no approver decided before the deadline. Start a new run.';

export function expiredDraftIds(drafts: readonly ProposedDraft[]): string[] {
  return drafts.filter(({ status }) => status === 'expired').map(({ draftId }) => draftId);
}

/** Returns whether a timeout of one of these requests cancels the run. */
export async function wouldTimeoutCancelRun(
  ids: readonly string[],
  { requests }: Pick<Store, 'requests'>,
): Promise<boolean> {
  for (const id of ids) {
    if ((await requests.get(id))?.state.question?.approval.default === 'cancelRun') return true;
  }
  return false;
}
