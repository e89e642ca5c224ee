import type { RunWarning } from '../../contract/run/run.ts';
import { warnOfOutages } from './outages.ts';
import type { AgentRecord } from './record.ts';

const AGENT_CODES: readonly RunWarning['code'][] = ['agent_interrupted', 'read_failed', 'rules_unusable'];

/** Warns if a finished agent was interrupted or met an outage. Its run adds the warnings about actions. */
export function listAgentWarnings(agent: AgentRecord): RunWarning[] {
  return [...warnOfInterruption(agent), ...warnOfOutages(agent)];
}

export function isAgentWarning({ code }: RunWarning): boolean {
  return AGENT_CODES.includes(code);
}

function warnOfInterruption({ spec, abandoned }: AgentRecord): RunWarning[] {
  if (abandoned === undefined) return [];
  const stage = spec.stage.name;
  const text = `The agent in stage ${stage} was interrupted while it waited for a decision, so any later steps didn't run.`;
  return [{ code: 'agent_interrupted', stage, text }];
}
