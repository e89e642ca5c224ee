import { toValidTitle } from '../../contract/text.ts';
import type { AgentRecord } from './record.ts';

/** Returns the first line of an agent's task as a title. */
export function titleOfTask({ spec }: AgentRecord, prefix = ''): string {
  const [line = ''] = spec.stage.agent.objective.trim().split(/\r?\n/);
  return toValidTitle(prefix + (line.replaceAll(/\s+/g, ' ').trim() || spec.stage.name));
}

/** Returns what requests say about the origin of a coding agent's work: the agent, and its repository's name. */
export function originOfTask({ spec, coding }: AgentRecord): { readonly agent?: string; readonly project?: string } {
  if (coding === undefined) return {};
  const project = /([^/:]+?)(?:\/?\.git)?\/*$/.exec(coding.base.remote)?.[1];
  return { agent: spec.stage.agent.id, ...(project !== undefined && { project }) };
}
