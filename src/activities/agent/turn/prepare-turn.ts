import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { prepareAgentForTurn, type PriorQuestion } from '../../../agent-runtime/begin-turn.ts';
import { injectDueFault } from '../../../agent-runtime/chaos.ts';
import type { Turn } from '../../../contract/agent/next.ts';
import type { ClarifiedPlan } from '../../../contract/agent/plan.ts';
import { askAboutBudget, findSpentBudget } from '../../../policy/agent/budget.ts';
import { isAgentWorking, type AgentRecord } from '../../../policy/agent/record.ts';
import { signalRunToContinue } from '../../run/continue-run.ts';

export interface TurnInput extends PriorQuestion {
  readonly phase: Turn['phase'];
  /** Used to derive the ids of the agent's drafts. Missing in workflows that started before this field existed. */
  readonly secret?: string | undefined;
}

interface PreparedTurn {
  readonly agent: AgentRecord;
  readonly clarified: readonly ClarifiedPlan[];
  readonly isReady: boolean;
}

/** Applies what has happened since the last turn, and determines whether the next one may start. Safe to repeat. */
export async function prepareTurn(
  id: string,
  stored: AgentRecord,
  input: TurnInput,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<PreparedTurn> {
  const { store } = deps;
  const { agent: begun, clarified } = await prepareAgentForTurn(id, stored, input, deps);
  // The approvers have decided about a finding that had paused the run. Repeated signals have no effect.
  if (begun.findings.length > 0 && input.asked !== undefined) await signalRunToContinue(begun.spec.runId, store);
  const agent = isAgentWorking(begun) ? await injectDueFault(id, begun, begun.phase, store, signal) : begun;
  // The agent has ended, or an earlier attempt completed the turn and only its result was lost.
  if (!isAgentWorking(agent) || agent.phase !== input.phase || agent.hasWorked)
    return { agent, clarified, isReady: false };
  if (findSpentBudget(agent) === undefined) return { agent, clarified, isReady: true };
  return { agent: await store.agents.update(id, askAboutBudget), clarified, isReady: false };
}
