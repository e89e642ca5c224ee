import type { NextAgentStep, PreparedAgent } from '../../contract/agent/next.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { requireCallFromWorkflow } from '../approval/activity-call.ts';
import { newId } from '../../lib/new-id.ts';
import { retryWhileUnavailable } from '../retry-while-unavailable.ts';
import type { AgentDeps } from './agent-deps.ts';
import { finishStage } from './finish.ts';
import { getNextAgentStep, ensureAgent } from './agent-record.ts';
import { runPreflight } from './preflight.ts';
import { withTaskLock } from './task-lock.ts';
import { runAgentActivity } from './turn/agent-work.ts';
import type { AgentWork } from './turn/agent-work.ts';
import { takeTurn } from './turn/turn.ts';
import type { TurnInput } from './turn/turn.ts';

/** Activities of the role `agents`, which runs agents' programs and never has the draft key. */
export interface AgentActivities {
  prepareAgent(): Promise<PreparedAgent>;
  takeTurn(input: TurnInput): Promise<NextAgentStep>;
  /** Workflows of earlier releases pass no input. */
  finishAgent(input?: Pick<TurnInput, 'secret'>): Promise<NextAgentStep>;
}

export function createAgentActivities(deps: AgentDeps): AgentActivities {
  const { store } = deps;
  const runAgentStep = (step: (id: string, work: AgentWork) => Promise<AgentRecord>): Promise<NextAgentStep> =>
    runAgentActivity(async (work) => {
      const { workflowId: id } = requireCallFromWorkflow();
      const retrying = <T>(step: () => Promise<T>): Promise<T> =>
        retryWhileUnavailable(() => !work.signal.aborted, step);
      const agent = await retrying(() => ensureAgent(id, store));
      const after = await withTaskLock(id, agent, deps, work, (its) => step(id, its));
      return retrying(() => getNextAgentStep(id, after, store));
    });
  return {
    prepareAgent: async () => ({
      ...(await runAgentStep((id, work) => runPreflight(id, deps, work))),
      secret: newId(),
    }),
    takeTurn: (input) => runAgentStep((id, work) => takeTurn(id, input, deps, work)),
    finishAgent: (input) => runAgentStep((id, work) => finishStage(id, input?.secret, deps, work)),
  };
}
