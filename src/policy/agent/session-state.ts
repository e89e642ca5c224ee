import { IDLE_AFTER_MS } from '../../contract/agent/roster.ts';
import type { AgentSession } from '../../contract/agent/session.ts';

export type AgentSessionState = 'active' | 'idle' | 'ended';

/** Returns the state that the page and the commands show. A killed client reports no end, so its session becomes idle. */
export function getSessionState({ endedAt, lastCallAt }: AgentSession, nowMs: number): AgentSessionState {
  if (endedAt !== undefined) return 'ended';
  return nowMs - Date.parse(lastCallAt) < IDLE_AFTER_MS ? 'active' : 'idle';
}
