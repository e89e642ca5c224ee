import type { RunWarning } from '../../contract/run/run.ts';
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
  const text = `Agent ${spec.stage.agent.id} was interrupted while it waited for a decision, so any later steps didn't run.`;
  return [{ code: 'agent_interrupted', stage, text }];
}

/** Quotes no reason, because retention keeps warnings. */
function warnOfOutages({ outages = [], hasFailedByOutage, spec }: AgentRecord): RunWarning[] {
  const stage = spec.stage.name;
  const unmentioned = outages.filter(({ isOver }) => isOver || !hasFailedByOutage);
  return unmentioned.map(({ server, isOver }) => {
    const later = isOver ? ` ${server === undefined ? 'The rules' : 'The server'} worked again later.` : '';
    const cause =
      server === undefined ? 'The rules file was missing or invalid' : `A read from the MCP server ${server} failed`;
    const text = `${cause}, so agent ${spec.stage.agent.id} may have missed something.${later}`;
    return { code: server === undefined ? 'rules_unusable' : 'read_failed', stage, text };
  });
}
