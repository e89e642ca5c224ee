import type { AgentSpec } from '../../contract/run/pipeline.ts';
import type { StageRecord } from './record.ts';

/** Returns the stage to redirect, or the reason why none matches. */
export function findStageForNewInstructions(
  stages: readonly StageRecord[],
  stageName: string | undefined,
): StageRecord | { readonly refusal: string } {
  const agents = stages.filter(
    ({ kind, status }) => kind === 'agent' && (status === 'running' || status === 'pending'),
  );
  const atWork = agents.filter(({ status }) => status === 'running');
  const [only, ...others] = stageName === undefined ? atWork : agents.filter(({ name }) => name === stageName);
  if (only !== undefined && others.length === 0) return only;
  const names = agents.map(({ name }) => name).join(', ');
  if (agents.length === 0) {
    return {
      refusal:
        "All of the run's agents have finished, so they can't be redirected. Start a new run with: mandate run PIPELINE",
    };
  }
  if (stageName !== undefined)
    return { refusal: `Stage "${stageName}" has no agent that can be redirected. Choose from: ${names}` };
  const problem = only === undefined ? 'No agent is working.' : 'Several agents are working.';
  return { refusal: `${problem} Choose a stage with --stage: ${names}` };
}

/** Returns when a redirected agent receives its new instructions. */
export function describeInstructionDelivery(redirected: {
  readonly agentId: string;
  readonly stage: string;
  readonly isAtWork: boolean;
  readonly agent: AgentSpec | undefined;
}): string {
  const { agentId, stage, isAtWork, agent } = redirected;
  if (!isAtWork) return `Agent ${agentId} will receive the instructions when stage ${stage} starts.`;
  if (agent?.workflow !== undefined)
    return `Agent ${agentId} will receive the instructions with its next decision, or at the start of its next turn.`;
  if (agent !== undefined && (agent.repeatable || agent.adapter !== 'command'))
    return `Agent ${agentId} will end its turn in stage ${stage} and start a new one with the instructions.`;
  return `Agent ${agentId} will receive the instructions with the answer to its next proposal, because stage ${stage} is not repeatable. Mandate restarts an agent's program only if the pipeline sets "repeatable: true" for the agent.`;
}
