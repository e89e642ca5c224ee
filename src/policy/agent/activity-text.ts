import type { AgentSort } from '../../contract/agent/roster.ts';
import type { AgentSession } from '../../contract/agent/session.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';

const SORTS: Readonly<Record<AgentSort, string>> = {
  pipeline: 'jobs',
  coding: 'coding agent',
  own: 'own agent',
};

/** Returns, for example, `Coding agent, jobs`. */
export function sortsText(sorts: readonly AgentSort[]): string {
  return capitalizeFirstLetter(sorts.map((sort) => SORTS[sort]).join(', '));
}

/** Returns the name of a session's folder, or else the session's own id. */
export function sessionPlaceText({ sessionId, folder }: Pick<AgentSession, 'sessionId' | 'folder'>): string {
  if (folder === '') return sessionId.slice(sessionId.indexOf('/') + 1);
  return /[^/\\]+(?=[/\\]*$)/.exec(folder)?.[0] ?? folder;
}
