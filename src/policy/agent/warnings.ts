import type { RunWarning } from '../../contract/run/run.ts';
import type { AgentRecord } from './record.ts';

/** Warns if a finished agent was interrupted. Its run adds the warnings about actions. */
export function listAgentWarnings({ spec, abandoned }: AgentRecord): RunWarning[] {
  if (abandoned === undefined) return [];
  const stage = spec.stage.name;
  const text = `The agent in stage ${stage} was interrupted while it waited for a decision, so any later steps didn't run.`;
  return [{ code: 'agent_interrupted', stage, text }];
}
