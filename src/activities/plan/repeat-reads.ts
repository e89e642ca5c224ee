// An executor's part of a recheck (policy/plan/recheck.ts). Reads change nothing, and the result is stored in one
// transaction at the end, so if the executor dies, the next attempt starts over. Any client can start this activity, so
// it only does what the agent's record asks for, and returns nothing.
import { setImmediate } from 'node:timers/promises';
import { ApplicationFailure } from '@temporalio/activity';
import type { KeptRead } from '../../contract/agent/kept-reads.ts';
import { newId } from '../../lib/new-id.ts';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import { fitIntoPlan, hasChanged } from '../../policy/plan/kept-reads.ts';
import { findCurrentStep, stopPlan } from '../../policy/plan/progress.ts';
import { isReadingDue, passUnchanged, recordDifferences } from '../../policy/plan/recheck.ts';
import { noteObstacle } from '../../policy/plan/recheck-wait.ts';
import type { Differences } from '../../policy/plan/state.ts';
import { describeChanges, isChangeShown } from '../../policy/read-diff/describe-changes.ts';
import type { ToolReadDeps } from '../agent/workflow/reads.ts';
import { runWithHeartbeats } from '../heartbeats.ts';
import { locateKnownReads } from './plan-reads.ts';
import { readAgain } from './read-again.ts';

// Well below the heartbeat timeout.
const HEARTBEAT_MS = 5_000;
const READS_LOST = "The agent's reads are no longer stored, so they couldn't be repeated, and none of the plan ran.";

interface RecheckOrder {
  readonly agentId: string;
  readonly recheckId: string;
}

/** The activity of the role `executor`. */
export interface RecheckActivities {
  /** Fails, and is retried, while a read has to wait. */
  repeatReads(order: RecheckOrder): Promise<void>;
}

export function createRecheckActivities(deps: ToolReadDeps): RecheckActivities {
  return { repeatReads: (order) => runWithHeartbeats(HEARTBEAT_MS, (signal) => repeatReads(order, deps, signal)) };
}

async function repeatReads(
  { agentId, recheckId }: RecheckOrder,
  deps: ToolReadDeps,
  signal: AbortSignal,
): Promise<void> {
  const { agents, keptReads } = deps.store;
  const agent = await agents.get(agentId);
  const current = agent && findCurrentStep(agent);
  if (agent === undefined || current === undefined || !isReadingDue(agent, recheckId)) return;
  const save = async (change: (changing: AgentLifecycle) => void): Promise<void> => {
    await agents.update(agentId, (changing) =>
      isReadingDue(changing.agent, recheckId) ? change(changing) : undefined,
    );
  };

  const knownId = locateKnownReads(agent);
  const known = knownId && (await keptReads.findSet(knownId));
  if (known === undefined)
    return save((changing) => stopPlan(changing, current, { cause: 'refused', reason: READS_LOST }));

  const pairs = await readAgain(known.reads, { agentId, recheckId, agent, signal }, deps);
  if ('reason' in pairs) {
    await save((changing) => noteObstacle(changing, pairs, Date.now()));
    throw ApplicationFailure.create({ message: pairs.reason, category: 'BENIGN' });
  }
  const changed = pairs.filter(([before, now]) => hasChanged(before, now));
  if (changed.length === 0) return save((changing) => passUnchanged(changing, pairs.length, Date.now()));

  // Each attempt has its own set, so that the record names the one that its counts describe.
  const set = `recheck/${newId()}`;
  const changes = await describeChanges(changed, setImmediate);
  // If a read was refused, or its difference didn't fit, the agent still relies on its earlier answer.
  const unseen = new Set(changes.flatMap((change, index) => (isChangeShown(change) ? [] : changed[index]?.[1])));
  const reads = fitIntoPlan(
    pairs.map(([before, now]) => (now.outcome === 'refused' || unseen.has(now) ? before : now)),
  );
  await keptReads.saveSet({ requestId: current.planId, name: set }, agent.spec.runId, { reads, changes });
  const found = { set, reads: pairs.length, ...summarize(changed.map(([, now]) => now)) };
  return save((changing) => recordDifferences(changing, found, Date.now()));
}

function summarize(changed: readonly KeptRead[]): Omit<Differences, 'set' | 'reads'> {
  return {
    changed: changed.length,
    tools: [...new Set(changed.map(({ tool }) => tool))],
    hasUnrepeated: changed.some(({ outcome }) => outcome === 'refused'),
  };
}
